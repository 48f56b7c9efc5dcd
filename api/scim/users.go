package scim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	lib "github.com/elimity-com/scim"
	liberr "github.com/elimity-com/scim/errors"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// users is the library's handler of /Users.
type users struct{ *call }

// attributesOf returns a user as the provider has described it, or else as it would.
func attributesOf(u *license.ProvidedUser) object {
	if !u.User.Provisioned {
		return object{
			attrUserName: u.User.Email, attrDisplayName: u.User.Name, attrActive: true,
			attrEmails: []any{object{attrValue: u.User.Email, "type": "work", "primary": true}},
		}
	}
	o := object{attrUserName: u.Profile.UserName, attrExternalID: u.Profile.ExternalID}
	_ = json.Unmarshal(u.Profile.Attributes, &o) // command has encoded them
	return o
}

func (h users) resource(u *license.ProvidedUser) lib.Resource {
	o := attributesOf(u)
	if o[attrActive] != nil {
		o[attrActive] = u.User.Status != core.UserDisabled
	}
	return h.shown.resource(string(u.User.ID), o, u.User.CreatedMillis, u.Profile.ModifiedMillis)
}

// addressOf returns a user's primary address, or else that at work, the first one, or the userName.
func addressOf(o object) (string, error) {
	address, best := text(o, attrUserName), 0
	for _, email := range objects(o[attrEmails]) {
		rank := 1
		if primary, _ := email["primary"].(bool); primary {
			rank = 3
		} else if strings.EqualFold(text(email, "type"), "work") {
			rank = 2
		}
		if rank > best && text(email, attrValue) != "" {
			address, best = text(email, attrValue), rank
		}
	}
	normal, err := notify.NormalizeEmail(address)
	if err != nil {
		return "", invalid(liberr.ScimTypeInvalidValue, "a user needs an e-mail address, in emails or as userName: %q is none", wire.Shorten(address))
	}
	return normal, nil
}

// nameOf returns the first of a user's names that can be shown.
func nameOf(o object, email string) string {
	name, _ := o[attrName].(object)
	local, _, _ := strings.Cut(email, "@")
	for _, one := range []string{text(o, attrDisplayName), text(name, "formatted"), text(name, "givenName") + " " + text(name, "familyName")} {
		if one = strings.TrimSpace(one); core.ValidatePersonName(one) == nil {
			return one
		}
	}
	return local
}

// command returns what makes a user have some attributes.
func (h users) command(u *license.ProvidedUser, o object) (*license.ProvideUser, error) {
	if err := checkNames(o, attrUserName); err != nil {
		return nil, err
	}
	email, err := addressOf(o)
	if err != nil {
		return nil, err
	}
	p := license.Profile{UserName: text(o, attrUserName), ExternalID: text(o, attrExternalID), Inactive: u.Profile.Inactive, Revision: u.Profile.Revision}
	if active, said := o[attrActive].(bool); said {
		p.Inactive = !active
	}
	rest := maps.Clone(o)
	delete(rest, attrUserName)
	delete(rest, attrExternalID)
	if p.Attributes, err = json.Marshal(rest); err != nil || len(p.Attributes) > core.MaxProfileBytes {
		return nil, invalid(liberr.ScimTypeInvalidValue, "name, displayName and emails can have %d bytes together", core.MaxProfileBytes)
	}
	return &license.ProvideUser{By: h.By(), ID: u.User.ID, Email: email, Name: nameOf(o, email), Profile: p}, nil
}

func (h users) read(id string) (*license.ProvidedUser, error) {
	page, ok := edge.Read(h.Call, license.QueryProvidedUsers, &license.FindProvided{ID: id, Count: 1}, latest)
	switch {
	case !ok:
		return nil, errSent
	case len(page.Items) == 0:
		return nil, liberr.ScimErrorResourceNotFound(id)
	}
	return &page.Items[0], nil
}

// change changes a user's attributes, and does so again if another request has come in between.
func (h users) change(id string, edit func(object) error) (lib.Resource, error) {
	const tries = 5
	for try := 1; ; try++ {
		u, err := h.read(id)
		if err != nil {
			return lib.Resource{}, err
		}
		o := attributesOf(u)
		if err := edit(o); err != nil {
			return lib.Resource{}, err
		}
		command, err := h.command(u, o)
		if err != nil {
			return lib.Resource{}, err
		}
		r, written, err := shard.Do(h.Context(), h.Shard, h.Tenant, license.OpProvideUser, command)
		if try < tries && shard.IsRefusal(err) && r.Detail == core.WhyChangedMeanwhile.Text() {
			continue
		}
		if !h.Changed(written, err) {
			return lib.Resource{}, errSent
		}
		return h.resource(&r.Items[0]), nil
	}
}

// Create implements lib.ResourceHandler, as do the methods below.
func (h users) Create(_ *http.Request, sent lib.ResourceAttributes) (lib.Resource, error) {
	id := accounts.NewUserID()
	o := object{attrActive: true}
	maps.Copy(o, sent)
	command, err := h.command(&license.ProvidedUser{User: license.User{ID: id}}, o)
	if err != nil {
		return lib.Resource{}, err
	}
	command.Create = true
	r, ok := edge.Do(h.Call, license.OpProvideUser, command)
	if !ok {
		return lib.Resource{}, errSent
	}
	return h.resource(&r.Items[0]), nil
}

func (h users) Get(_ *http.Request, id string) (lib.Resource, error) {
	u, err := h.read(id)
	if err != nil {
		return lib.Resource{}, err
	}
	return h.resource(u), nil
}

func (h users) GetAll(_ *http.Request, params lib.ListRequestParams) (lib.Page, error) {
	ask, err := find(params, func(f *license.FindProvided) map[string]*string {
		return map[string]*string{"username": &f.Name, "emails.value": &f.Email}
	})
	if err != nil {
		return lib.Page{}, err
	}
	if email, err := notify.NormalizeEmail(ask.Email); err == nil {
		ask.Email = email
	}
	found, ok := edge.Read(h.Call, license.QueryProvidedUsers, ask, latest)
	if !ok {
		return lib.Page{}, errSent
	}
	page := lib.Page{TotalResults: int(found.Total), Resources: []lib.Resource{}}
	for i := range found.Items {
		page.Resources = append(page.Resources, h.resource(&found.Items[i]))
	}
	h.listed = len(page.Resources)
	return page, nil
}

func (h users) Replace(_ *http.Request, id string, sent lib.ResourceAttributes) (lib.Resource, error) {
	return h.change(id, func(o object) error {
		maps.DeleteFunc(o, func(name string, _ any) bool { return name != attrActive })
		maps.Copy(o, sent)
		return nil
	})
}

func (h users) Delete(_ *http.Request, id string) error {
	if _, ok := edge.Do(h.Call, license.OpRemoveUser, &license.RemoveUser{By: h.By(), ID: core.UserID(id), Bar: true}); !ok {
		return errSent
	}
	return nil
}

func (h users) Patch(_ *http.Request, id string, ops []lib.PatchOperation) (lib.Resource, error) {
	return h.change(id, func(o object) error {
		for _, op := range ops {
			if err := patchUser(o, op); err != nil {
				return err
			}
		}
		if _, err := addressOf(o); o[attrUserName] == nil || o[attrEmails] == nil && err != nil {
			return invalid(liberr.ScimTypeMutability, "a user needs a userName and an e-mail address")
		}
		return nil
	})
}

// target returns the attribute and the sub-attribute of an operation's path, as the schema spells them.
func target(op lib.PatchOperation) (name, sub string) {
	a, ok := userSchema.Attributes.ContainsAttribute(op.Path.AttributePath.AttributeName)
	if !ok {
		return attrExternalID, "" // the library allows no other
	}
	within, _ := a.SubAttributes().ContainsAttribute(cmp.Or(op.Path.AttributePath.SubAttributeName(), op.Path.SubAttributeName()))
	return a.Name(), within.Name()
}

// patchUser applies an operation that the library has checked (RFC 7644, 3.5.2).
func patchUser(o object, op lib.PatchOperation) error {
	name, sub := target(op)
	whole := sub == "" && op.Path.ValueExpression == nil
	switch {
	case name == attrEmails:
		emails, err := patchEmails(objects(o[name]), op, sub)
		if o[name] = emails; len(emails) == 0 {
			delete(o, name)
		}
		return err
	case op.Op == lib.PatchOperationRemove && whole:
		delete(o, name)
	case name == attrName:
		parts, _ := o[name].(object)
		if o[name] = patchObject(parts, op, sub); len(objects(o[name])[0]) == 0 {
			delete(o, name)
		}
	default:
		o[name] = op.Value
	}
	return nil
}

// patchObject returns the value of a complex attribute after an operation on it or on a sub-attribute.
func patchObject(before object, op lib.PatchOperation, sub string) object {
	o := object{}
	maps.Copy(o, before)
	switch {
	case op.Op == lib.PatchOperationRemove && sub == "":
		clear(o)
	case op.Op == lib.PatchOperationRemove:
		delete(o, sub)
	case sub != "":
		o[sub] = op.Value
	default:
		for _, value := range objects(op.Value) {
			maps.Copy(o, value)
		}
	}
	return o
}

// fits reports whether a value has the sub-attributes of another.
func fits(o, wanted object) bool {
	for name, value := range wanted {
		if !strings.EqualFold(fmt.Sprint(o[name]), fmt.Sprint(value)) {
			return false
		}
	}
	return true
}

// patchEmails returns a user's addresses after an operation. If a filter finds none to change, there is a new one: Entra ID
// adds emails[type eq "work"].value.
func patchEmails(emails []object, op lib.PatchOperation, sub string) (after []any, err error) {
	var changed []object
	sent, removes := objects(op.Value), op.Op == lib.PatchOperationRemove
	if sub == "" && op.Path.ValueExpression == nil {
		emails = slices.DeleteFunc(emails, func(o object) bool {
			return op.Op == lib.PatchOperationReplace || op.Value == nil || slices.ContainsFunc(sent, func(s object) bool { return fits(o, object{attrValue: s[attrValue]}) })
		})
		if !removes {
			changed = sent
		}
	} else {
		wanted := object{}
		if err := equalities(op.Path.ValueExpression, "", wanted); err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(emails, func(o object) bool { return fits(o, wanted) }) && !removes {
			emails = append(emails, wanted)
		}
		emails = slices.DeleteFunc(emails, func(o object) bool {
			if fits(o, wanted) {
				changed = append(changed, patchObject(o, op, sub))
			}
			return fits(o, wanted)
		})
	}
	primary := object{"primary": true}
	for _, o := range emails {
		if fits(o, primary) && slices.ContainsFunc(changed, func(c object) bool { return fits(c, primary) }) {
			o["primary"] = false
		}
	}
	for _, o := range slices.Concat(emails, changed) {
		if len(o) > 0 && (!removes || o[attrValue] != nil) {
			after = append(after, o)
		}
	}
	return after, nil
}
