package accounts

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"

	"github.com/mileusna/useragent"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// KnownBrowser returns the text by which the browsers are known in which a user has logged in, until
// the password or the second factor changes. Failed log-ins from elsewhere don't lock them out.
func KnownBrowser(ctx context.Context, s *shard.Shard, tenant core.TenantID, user *license.User) (string, error) {
	facts, err := shard.ReadNow(ctx, s, tenant, license.QueryLogin, &license.FindLogin{Email: user.Email})
	if err != nil {
		return "", err
	}
	return knownBrowser(s.Secrets(), tenant, facts), nil
}

func knownBrowser(own *secrets.Cluster, tenant core.TenantID, facts *license.LoginFacts) string {
	mac := hmac.New(sha256.New, own.KeyHMAC)
	_, _ = fmt.Fprintf(mac, "known browser\x00%s\x00%s\x00%s\x00%x", tenant, facts.UserID, facts.PasswordHash, facts.Secret)
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// maxBrowserName bounds the name of a browser, in bytes.
const maxBrowserName = 60

// BrowserName returns the name of the program that sent a User-Agent header and its system, such as
// "Firefox on Windows", or "" if it names none.
func BrowserName(header string) string {
	if len(header) > 512 {
		return ""
	}
	agent := useragent.Parse(header)
	name := agent.Name
	if agent.OS != "" && name != "" {
		name += " on " + agent.OS
	}
	for _, r := range name {
		if r < ' ' || r > '~' {
			return ""
		}
	}
	return name[:min(len(name), maxBrowserName)]
}
