package account

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"

	"github.com/golang-jwt/jwt/v5"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/signing"
	"github.com/cloudlicenses/cloudlicenses/api/verify"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/archive"
)

// The chain of an audit log has no key: whoever can write to all replicas can make a new one. So the
// cluster signs its head for those who keep it elsewhere, and compares the log with it later.

// auditClaims are what a signed head says.
type auditClaims struct {
	jwt.RegisteredClaims `json:"-"` // only for its methods

	Subject core.TenantID `json:"sub"` // the tenant, or the vendor with an @
	Issuer  string        `json:"iss"` // for people: addresses change
	Issued  int64         `json:"iat"` // Unix seconds
	Records int64         `json:"records"`
	Head    string        `json:"head"`

	*archive.Claims // only in the head of an archive
}

// errNotJoined: the node has no key to sign with yet.
var errNotJoined = errors.New("this node has not joined its cluster yet")

// errSignedHead: the text is no head of this account's log that the cluster signed.
var errSignedHead = errors.New("is not the signed head of this audit log, as GET /api/v1/audit/head returns it")

// serveAuditHead handles GET /api/v1/audit/head.
func (s *Service) serveAuditHead(c *edge.Call) {
	if s.cfg.Signers.Current() == nil {
		c.Refuse(edge.ErrNotReady)
		return
	}
	o, ok := c.Options()
	if !ok {
		return
	}
	head, ok := edge.Read(c, license.QueryVerify, &license.VerifyAudit{HeadOnly: true}, o)
	if !ok {
		return
	}
	shown := wire.ShowProof(head)
	signed, err := s.SignHead(c.Tenant, shown.Records, shown.Head)
	if err != nil {
		c.Fail(err)
		return
	}
	c.Send(fasthttp.StatusOK, struct {
		Records int64  `json:"records"`
		Head    string `json:"head"`
		Signed  string `json:"signed"`
	}{shown.Records, shown.Head, signed})
}

// SignHead signs the head of an account's audit log, in hex.
func (s *Service) SignHead(account core.TenantID, records int64, head string) (string, error) {
	return s.sign(account, records, head, nil)
}

func (s *Service) sign(account core.TenantID, records int64, head string, of *archive.Claims) (string, error) {
	signer := s.cfg.Signers.Current()
	if signer == nil {
		return "", errNotJoined
	}
	issuer := s.cfg.URLs.TenantURL(account)
	if strings.HasPrefix(string(account), "@") {
		issuer = s.cfg.URLs.VendorsURL()
	}
	claims, err := json.Marshal(&auditClaims{Subject: account, Issuer: issuer, Issued: s.cfg.Shard.Now().Unix(), Records: records, Head: head, Claims: of})
	return string(signer.Sign(nil, signer.AuditHeader, claims)), err
}

// readSigned returns what to compare an audit log with, from a signed head; none if text is empty.
func (s *Service) readSigned(text []byte, account core.TenantID) (ask license.VerifyAudit, err error) {
	if len(text) == 0 {
		return ask, nil
	}
	var claims auditClaims
	token := strings.TrimRight(string(text), "\r\n") // as curl sends it from a file
	if s.cfg.Signers.Verify(token, signing.AuditHead, &claims) != nil || claims.Subject != account {
		return ask, errSignedHead
	}
	head, err := hex.DecodeString(claims.Head)
	if err != nil || copy(ask.Head[:], head) != len(ask.Head) {
		return ask, errSignedHead
	}
	ask.Records = claims.Records
	return ask, nil
}

// errAnswered: the refusal has been sent.
var errAnswered = errors.New("the request is answered")

// serveVerifyAudit handles GET /api/v1/audit/verify: the replica that answers recomputes the
// hash chain, or one page of it.
func (s *Service) serveVerifyAudit(c *edge.Call) {
	args := c.HTTP.QueryArgs()
	request, invalid := verify.Parse(string(args.Peek("limit")), string(args.Peek("cursor")))
	signed, err := s.readSigned(args.Peek("signed"), c.Tenant)
	if err != nil {
		invalid = append(invalid, body.FieldError{Parameter: "signed", Detail: err.Error()})
	}
	if len(invalid) > 0 {
		c.RefuseParameters(invalid)
		return
	}
	request.Ask.Records, request.Ask.Head = signed.Records, signed.Head
	var o edge.ListOptions // not those of c.Options, whose limit is that of lists
	o.Read.Linearizable = string(args.Peek(edge.ParamConsistency)) == edge.Linearizable
	o.Read.MinIndex = string(c.HTTP.Request.Header.Peek(wire.HeaderMinIndex))
	pages := 0
	reply, err := request.Run(func(ask *license.VerifyAudit) (*license.AuditProof, error) {
		c.HTTP.Response.Header.Del(wire.HeaderApplied) // or it would list the index of every page
		if pages++; pages > 1 && abandoned(c) {
			c.Fail(context.Canceled)
		} else if proof, ok := edge.Read(c, license.QueryVerify, ask, o); ok {
			return proof, nil
		}
		return nil, errAnswered
	})
	if err == nil {
		c.Send(fasthttp.StatusOK, reply)
	}
}

// abandoned reports whether nobody would get the reply.
func abandoned(c *edge.Call) bool {
	if stream, ok := c.HTTP.UserValue(edge.StreamKey{}).(context.Context); ok {
		return stream.Err() != nil
	}
	g := guard.Of(c.HTTP.Conn())
	return g != nil && g.Gone()
}
