package vendors

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Handle(&Part, license.OpPutProduct, (*Txn).applyPutProduct)
	txn.Answer(&Part, license.QueryProducts, queryProducts)
}

// Actions in audit records about a vendor's account.
const (
	actionProductCreate = "product.create"
	actionProductUpdate = "product.update"
)

// Catalog holds a vendor's products. Its map is nil until there is one.
type Catalog struct {
	products map[core.ProductID]*product
	byNumber []*product
	byID     []*product // by id
}

type product struct {
	license.Product
	number uint32
}

// admit adds a product to the tables. Its number must be the highest.
func (c *Catalog) admit(p *product) {
	if c.products == nil {
		c.products = make(map[core.ProductID]*product)
	}
	c.products[p.ID] = p
	c.byNumber = append(c.byNumber, p)
	at, _ := c.find(string(p.ID))
	c.byID = slices.Insert(c.byID, at, p)
}

func (c *Catalog) find(id string) (int, bool) {
	return slices.BinarySearchFunc(c.byID, id, func(p *product, id string) int { return strings.Compare(string(p.ID), id) })
}

func refusedProduct(code core.Code, detail string) *license.ProductResult {
	return &license.ProductResult{Code: code, Detail: detail}
}

// applyPutProduct creates or changes a product.
func (t *Txn) applyPutProduct(p *license.PutProduct) (*license.ProductResult, error) {
	_, isVendor := t.Name.Vendor()
	actor, code := t.Authorize(&p.By, core.ActManageSettings)
	switch {
	case code != core.OK:
		return refusedProduct(code, ""), nil
	case !isVendor:
		return refusedProduct(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	known := t.Catalog.products[p.Product.ID]
	if p.Create {
		return t.createProduct(p, known, actor), nil
	}
	if known == nil {
		return refusedProduct(core.ProductNotFound, core.WhyProductMissing.Text()), nil
	}
	next := known.Product
	for _, member := range []struct {
		of   license.Changed
		take func()
	}{
		{license.ChangedName, func() { next.Name = p.Product.Name }},
		{license.ChangedConstraint, func() { next.Constraint = p.Product.Constraint }},
		{license.ChangedMinLibVersion, func() { next.MinLibVersion = p.Product.MinLibVersion }},
		{license.ChangedArchived, func() { next.Archived = p.Product.Archived }},
		{license.ChangedRelease, func() { next.Releases = released(next.Releases, p.Product.Releases) }},
	} {
		if p.Set&member.of != 0 {
			member.take()
		}
	}
	if detail := invalidProduct(&next, t.Format()); detail != "" {
		return refusedProduct(core.InvalidField, detail), nil
	}
	if !reflect.DeepEqual(next, known.Product) {
		next.UpdatedMillis = t.Now
		known.Product = next
		t.changedProduct(known, actionProductUpdate, actor, &p.By)
	}
	return &license.ProductResult{Product: known.Product}, nil
}

func (t *Txn) createProduct(p *license.PutProduct, known *product, actor string) *license.ProductResult {
	made := &product{number: uint32(len(t.Catalog.byNumber)) + 1, Product: p.Product}
	made.CreatedMillis, made.UpdatedMillis = t.Now, t.Now
	if known != nil {
		made.CreatedMillis, made.UpdatedMillis = known.CreatedMillis, known.UpdatedMillis
	}
	detail := invalidProduct(&made.Product, t.Format())
	switch {
	case detail != "":
		return refusedProduct(core.InvalidField, detail)
	case known != nil && reflect.DeepEqual(known.Product, made.Product):
		return &license.ProductResult{Product: known.Product}
	case known != nil:
		return refusedProduct(core.AlreadyExists, core.WhyProductExists.Text())
	case len(t.Catalog.byNumber) >= core.MaxProducts:
		return refusedProduct(core.PlanLimitExceeded, core.WhyProductsFull.Text())
	}
	t.Catalog.admit(made)
	t.changedProduct(made, actionProductCreate, actor, &p.By)
	return &license.ProductResult{Product: made.Product}
}

// released returns the releases with some added, each in place of the one of its version. The oldest
// are dropped beyond MaxReleases.
func released(known, added []license.ProductRelease) []license.ProductRelease {
	next := slices.DeleteFunc(slices.Clone(known), func(r license.ProductRelease) bool {
		return slices.ContainsFunc(added, func(a license.ProductRelease) bool { return a.Version == r.Version })
	})
	next = append(next, added...)
	return next[max(0, len(next)-core.MaxReleases):]
}

func (t *Txn) changedProduct(p *product, action, actor string, by *license.By) {
	t.Audit(&license.Audit{Action: action, Result: audit.Success, ProductID: p.ID, Actor: actor, Address: by.Address})
	t.Put(layout.Key44(nil, layout.PrefixProduct, t.Number, p.number), &p.Product)
}

// invalidProduct returns the Reason why a product is not valid, or "".
func invalidProduct(p *license.Product, f fsm.Format) string {
	if core.ValidateID(string(p.ID)) != nil {
		return core.WhyNotAnID.In("product_id")
	}
	if p.Name == "" {
		return core.WhyMissing.In("name")
	}
	if utf8.RuneCountInString(p.Name) > core.MaxUserLength {
		return core.WhyTooLong.In("name")
	}
	if len(p.Constraint) > core.MaxVersionLength {
		return core.WhyTooLong.In("version")
	}
	if len(p.MinLibVersion) > core.MaxVersionLength {
		return core.WhyTooLong.In("min_lib_version")
	}
	if p.Constraint != "" {
		if _, err := license.ParseVersionRange(p.Constraint, f); err != nil {
			return core.WhyNotAVersionRange.In("version")
		}
	}
	if p.MinLibVersion != "" {
		if _, err := license.ParseVersion(p.MinLibVersion, f); err != nil {
			return core.WhyNotAVersion.In("min_lib_version")
		}
	}
	for i := range p.Releases {
		if detail := invalidRelease(&p.Releases[i]); detail != "" {
			return detail
		}
	}
	return ""
}

// invalidRelease returns the Reason why a release is not valid, or "".
func invalidRelease(r *license.ProductRelease) string {
	switch {
	case r.Version == "":
		return core.WhyMissing.In("version")
	case len(r.Version) > core.MaxVersionLength:
		return core.WhyTooLong.In("version")
	case len(r.Files) > core.MaxReleaseFiles:
		return core.WhyTooMany.In("hashes", core.MaxReleaseFiles)
	}
	for i, file := range r.Files {
		if !core.ValidBinaryHash(file) {
			return core.WhyNotAFileHash.In("hashes/" + strconv.Itoa(i))
		}
	}
	return ""
}

// queryProducts answers QueryProducts.
func queryProducts(read txn.Reader[View], ask *license.ListProducts) (*license.ProductPage, error) {
	page := &license.ProductPage{}
	code, err := read(func(v View) error {
		c := v.Catalog
		if ask.ID != "" {
			p := c.products[ask.ID]
			if p == nil {
				page.Code = core.ProductNotFound
				return nil
			}
			page.Items = []license.Product{p.Product}
			return nil
		}
		at, found := c.find(ask.Cursor)
		if found {
			at++
		}
		rest := c.byID[at:]
		for _, p := range rest[:min(len(rest), txn.PageSize(ask.Limit))] {
			page.Items = append(page.Items, p.Product)
			page.Items[len(page.Items)-1].Releases = nil
		}
		if len(page.Items) < len(rest) {
			page.Next = string(page.Items[len(page.Items)-1].ID)
		}
		return nil
	})
	if code != core.OK {
		page.Code = code
	}
	return page, err
}

// LoadProduct loads a record of layout.PrefixProduct.
func (v View) LoadProduct(key, value []byte) error {
	number := binary.BigEndian.Uint32(key[5:])
	p := &product{number: number}
	if err := txn.Decode(&p.Product, value); err != nil {
		return err
	}
	if int(number) != len(v.Catalog.byNumber)+1 || v.Catalog.products[p.ID] != nil {
		return fmt.Errorf("want product %d of the account", len(v.Catalog.byNumber)+1)
	}
	v.Catalog.admit(p)
	return nil
}

// Hash adds the products to a hash.
func (c *Catalog) Hash(h *txn.Hasher) {
	for _, p := range c.byNumber {
		h.Add(&p.Product)
	}
}
