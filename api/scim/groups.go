package scim

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"uuid"

	lib "github.com/elimity-com/scim"
	liberr "github.com/elimity-com/scim/errors"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// maxListedMembers ends a page of groups early.
const maxListedMembers = 100_000

// groups is the library's handler of /Groups.
type groups struct{ *call }

// edit is what a request does to a group.
type edit struct {
	names   object               // displayName and externalId
	members map[core.UserID]bool // false: is removed
	only    bool                 // all others are removed
}

// replacement leaves the members alone unless they are sent. Providers create a group empty and fill it later, so that says nothing either.
func replacement(sent lib.ResourceAttributes, create bool) (*edit, error) {
	only := sent[attrMembers] != nil && !(create && len(objects(sent[attrMembers])) == 0)
	e := &edit{names: sent, members: map[core.UserID]bool{}, only: only}
	return e, e.set(sent[attrMembers], true)
}

// set adds or removes the members that an attribute's value lists.
func (e *edit) set(value any, in bool) error {
	for _, member := range objects(value) {
		id := text(member, attrValue)
		if id == "" || in && !strings.HasPrefix(id, core.UserIDPrefix) || len(id) > core.MaxIDLength {
			return invalid(liberr.ScimTypeInvalidValue, "the value of a member must be the id of a user: %q is none", wire.Shorten(id))
		}
		e.members[core.UserID(id)] = in
	}
	return nil
}

// patch adds an operation that the library has checked (RFC 7644, 3.5.2).
func (e *edit) patch(op lib.PatchOperation) error {
	name, removes := op.Path.AttributePath.AttributeName, op.Op == lib.PatchOperationRemove
	switch {
	case strings.EqualFold(name, attrExternalID) && removes:
		delete(e.names, attrExternalID)
	case strings.EqualFold(name, attrExternalID):
		e.names[attrExternalID] = op.Value
	case strings.EqualFold(name, attrDisplayName) && !removes:
		e.names[attrDisplayName] = op.Value
	case !strings.EqualFold(name, attrMembers) || op.Path.SubAttribute != nil || op.Path.AttributePath.SubAttribute != nil:
		return invalid(liberr.ScimTypeMutability, "a group needs a displayName, and its members can only be added and removed")
	case op.Path.ValueExpression != nil:
		wanted := object{}
		if err := equalities(op.Path.ValueExpression, "", wanted); err != nil {
			return err
		}
		if err := e.set(wanted, false); err != nil {
			return err
		}
		return e.set(op.Value, !removes)
	case op.Op == lib.PatchOperationReplace || op.Value == nil:
		clear(e.members)
		e.only = true
		fallthrough
	default: // Entra ID removes members by value, which by the RFC would remove all
		return e.set(op.Value, !removes)
	}
	return nil
}

func (h groups) read(id string) (*license.ProvidedGroup, error) {
	page, ok := edge.Read(h.Call, license.QueryProvidedGroups, &license.FindProvided{ID: id, Count: 1}, latest)
	switch {
	case !ok:
		return nil, errSent
	case len(page.Items) == 0:
		return nil, liberr.ScimErrorResourceNotFound(id)
	}
	return &page.Items[0], nil
}

func (h groups) members(id string) (all []core.UserID, err error) {
	for ask := (license.ListMembers{ID: id}); ; {
		page, ok := edge.Read(h.Call, license.QueryMembers, &ask, latest)
		if !ok {
			return nil, errSent
		}
		if all, ask.From = append(all, page.Items...), page.Next; page.Next == 0 {
			return all, nil
		}
	}
}

// resource also returns how many members it lists.
func (h groups) resource(g *license.ProvidedGroup) (r lib.Resource, listed int, err error) {
	o := object{attrDisplayName: g.Name, attrExternalID: g.ExternalID}
	if h.shown.has(attrMembers) {
		ids, err := h.members(g.ID)
		if err != nil {
			return r, 0, err
		}
		members := make([]any, len(ids))
		for i, id := range ids {
			members[i] = object{attrValue: string(id), "$ref": h.base + "/Users/" + string(id)}
		}
		o[attrMembers], listed = members, len(ids)
	}
	return h.shown.resource(g.ID, o, g.CreatedMillis, g.ModifiedMillis), listed, nil
}

// write carries an edit out in steps, and adds members before it removes any. After a failure the provider repeats its request.
func (h groups) write(id string, create bool, e *edit) (*license.ProvidedGroup, error) {
	if err := checkNames(e.names, attrDisplayName); err != nil {
		return nil, err
	}
	if e.only && !create {
		before, err := h.members(id)
		if err != nil {
			return nil, err
		}
		for _, user := range before {
			if e.members[user] {
				delete(e.members, user)
			} else {
				e.members[user] = false
			}
		}
	}
	var add, remove []core.UserID
	for _, user := range slices.Sorted(maps.Keys(e.members)) {
		if e.members[user] {
			add = append(add, user)
		} else {
			remove = append(remove, user)
		}
	}
	fills := len(add) > 0
	step := license.ProvideGroup{By: h.By(), ID: id, Create: create, Name: text(e.names, attrDisplayName), ExternalID: text(e.names, attrExternalID)}
	for {
		adds := min(len(add), core.MaxMembersAtOnce)
		removes := min(len(remove), core.MaxMembersAtOnce-adds)
		step.Add, step.Remove, add, remove = add[:adds], remove[:removes], add[adds:], remove[removes:]
		last := len(add)+len(remove) == 0
		step.Stated, step.Listed = last && (e.only || fills), last && e.only
		r, ok := edge.Do(h.Call, license.OpProvideGroup, &step)
		if !ok {
			return nil, errSent
		}
		if last {
			return &r.Items[0], nil
		}
		step.Create, step.Name = false, ""
	}
}

// replace makes a group, or all of one anew.
func (h groups) replace(id string, create bool, sent lib.ResourceAttributes) (lib.Resource, error) {
	e, err := replacement(sent, create)
	if err != nil {
		return lib.Resource{}, err
	}
	g, err := h.write(id, create, e)
	if err != nil {
		return lib.Resource{}, err
	}
	r, _, err := h.resource(g)
	return r, err
}

// Create implements lib.ResourceHandler, as do the methods below.
func (h groups) Create(_ *http.Request, sent lib.ResourceAttributes) (lib.Resource, error) {
	return h.replace("group-"+uuid.New().String(), true, sent)
}

func (h groups) Replace(_ *http.Request, id string, sent lib.ResourceAttributes) (lib.Resource, error) {
	return h.replace(id, false, sent)
}

func (h groups) Get(_ *http.Request, id string) (lib.Resource, error) {
	g, err := h.read(id)
	if err != nil {
		return lib.Resource{}, err
	}
	r, _, err := h.resource(g)
	return r, err
}

func (h groups) GetAll(_ *http.Request, params lib.ListRequestParams) (lib.Page, error) {
	ask, err := find(params, func(f *license.FindProvided) map[string]*string {
		return map[string]*string{"displayname": &f.Name, "members.value": (*string)(&f.Member)}
	})
	if err != nil {
		return lib.Page{}, err
	}
	found, ok := edge.Read(h.Call, license.QueryProvidedGroups, ask, latest)
	if !ok {
		return lib.Page{}, errSent
	}
	page := lib.Page{TotalResults: int(found.Total), Resources: []lib.Resource{}}
	for i, members := 0, 0; i < len(found.Items) && members < maxListedMembers; i++ {
		r, listed, err := h.resource(&found.Items[i])
		if err != nil {
			return lib.Page{}, err
		}
		page.Resources, members = append(page.Resources, r), members+listed
	}
	h.listed = len(page.Resources)
	return page, nil
}

func (h groups) Delete(_ *http.Request, id string) error {
	for {
		r, ok := edge.Do(h.Call, license.OpProvideGroup, &license.ProvideGroup{By: h.By(), ID: id, Delete: true})
		if !ok {
			return errSent
		}
		if len(r.Items) == 0 {
			return nil
		}
	}
}

// Patch answers with 204 unless it is asked for attributes, so that a new member costs the same in any group.
func (h groups) Patch(_ *http.Request, id string, ops []lib.PatchOperation) (lib.Resource, error) {
	g, err := h.read(id)
	if err != nil {
		return lib.Resource{}, err
	}
	e := &edit{names: object{attrDisplayName: g.Name, attrExternalID: g.ExternalID}, members: map[core.UserID]bool{}}
	for _, op := range ops {
		if err := e.patch(op); err != nil {
			return lib.Resource{}, err
		}
	}
	if g, err = h.write(id, false, e); err != nil || h.shown.only == nil {
		return lib.Resource{}, err
	}
	r, _, err := h.resource(g)
	return r, err
}
