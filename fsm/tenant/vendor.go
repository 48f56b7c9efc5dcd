package tenant

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpVendorSettings, (*Machine).applyVendorSettings)
	handle(license.OpTouchKey, (*Machine).applyTouchKey)
	handle(license.OpPutProduct, (*Machine).applyPutProduct)
	answer(license.QueryInvoiceHook, (*question).invoiceHook)
	answer(license.QueryProducts, (*question).products)
}

// Actions in audit records about a vendor's account.
const (
	actionSettings      = "settings.update"
	actionProductCreate = "product.create"
	actionProductUpdate = "product.update"
)

// catalog is what a vendor's account has in addition to a tenant's data. Its map is nil until
// there is a product.
type catalog struct {
	invoice  license.InvoiceHook
	book     book
	products map[core.ProductID]*product
	byNumber []*product
	byID     []*product // by id
	told     uint64     // sequence of the last event received from the directory
}

type product struct {
	license.Product
	number uint32
}

// admit adds a product to the tables. Its number must be the highest.
func (c *catalog) admit(p *product) {
	if c.products == nil {
		c.products = make(map[core.ProductID]*product)
	}
	c.products[p.ID] = p
	c.byNumber = append(c.byNumber, p)
	at, _ := c.find(string(p.ID))
	c.byID = slices.Insert(c.byID, at, p)
}

func (c *catalog) find(id string) (int, bool) {
	return slices.BinarySearchFunc(c.byID, id, func(p *product, id string) int { return strings.Compare(string(p.ID), id) })
}

// vendorKey returns the account's key with this hash if it is currently valid and allows the
// action. A key may do anything on behalf of its vendor except manage users.
func (m *Machine) vendorKey(t *tenant, hash [32]byte, action core.Action) (*key, core.Code) {
	_, isVendor := t.name.Vendor()
	k := t.keyByHash[hash]
	if !isVendor || k == nil {
		return nil, core.Unauthenticated
	}
	a := asking{key: k, caller: &license.Caller{KeyHash: hash}, now: m.state.clock}
	for _, refuse := range []func(asking) core.Code{refuseExpiredKey, refuseRevokedKey} {
		if code := refuse(a); code != core.OK {
			return nil, code
		}
	}
	if k.Scopes.Has(core.ScopeMetrics) {
		return nil, core.MissingScope
	}
	if !core.VendorKeyMay(action) {
		return nil, core.ForbiddenRole
	}
	return k, core.OK
}

// applyTouchKey records the use of a key.
func (m *Machine) applyTouchKey(t *tenant, p *license.TouchKey) (*license.Ack, error) {
	k := t.keyByHash[p.Hash]
	if k == nil {
		return m.acked(core.NotFound, core.WhyKeyMissing.Text()), nil
	}
	m.use(k)
	return m.acked(core.OK, ""), nil
}

// applyVendorSettings checks that the caller may change the settings, records the change in
// the audit log, and stores where invoices are sent.
func (m *Machine) applyVendorSettings(t *tenant, p *license.VendorSettings) (*license.Ack, error) {
	_, isVendor := t.name.Vendor()
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	now := t.vendor.invoice
	switch {
	case code != core.OK:
		return m.acked(code, ""), nil
	case !isVendor:
		return m.acked(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	case len(p.Invoice.URL) > core.MaxURLLength:
		return m.acked(core.InvalidField, core.WhyTooLong.In("invoice_webhook/url")), nil
	case len(p.Invoice.Token) > core.MaxBearerToken:
		return m.acked(core.InvalidField, core.WhyTooLong.In("invoice_webhook/bearer_token")), nil
	}
	if p.Set&license.ChangedURL != 0 && p.Invoice.URL != now.URL {
		now = license.InvoiceHook{URL: p.Invoice.URL}
	}
	if p.Set&license.ChangedToken != 0 {
		now.Token = p.Invoice.Token
	}
	if now.URL == "" && now.Token != "" {
		return m.acked(core.InvalidField, core.WhyURLMissing.In("invoice_webhook/bearer_token")), nil
	}
	m.entry = license.Audit{Action: actionSettings, Result: resultSuccess, Actor: actor, Address: p.By.Address}
	m.recordAudit(t)
	if now != t.vendor.invoice {
		t.vendor.invoice = now
		if e := t.vendor.book.endpoint; e != nil { // the new settings may work, so enable it again
			e.Endpoint.Disabled, e.Endpoint.Failures = "", 0
			m.storeBook(t)
		}
		m.put(key4(prefixInvoiceHook, t.number), &now)
	}
	return m.acked(core.OK, ""), nil
}

func refusedProduct(code core.Code, detail string) *license.ProductResult {
	return &license.ProductResult{Code: code, Detail: detail}
}

// applyPutProduct creates or changes a product.
func (m *Machine) applyPutProduct(t *tenant, p *license.PutProduct) (*license.ProductResult, error) {
	_, isVendor := t.name.Vendor()
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	switch {
	case code != core.OK:
		return refusedProduct(code, ""), nil
	case !isVendor:
		return refusedProduct(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	known := t.vendor.products[p.Product.ID]
	if p.Create {
		return m.createProduct(t, p, known, actor), nil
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
	if detail := invalidProduct(&next, m.store.Format()); detail != "" {
		return refusedProduct(core.InvalidField, detail), nil
	}
	if !reflect.DeepEqual(next, known.Product) {
		next.UpdatedMillis = m.state.clock
		known.Product = next
		m.changedProduct(t, known, actionProductUpdate, actor, &p.By)
	}
	return &license.ProductResult{Product: known.Product}, nil
}

func (m *Machine) createProduct(t *tenant, p *license.PutProduct, known *product, actor string) *license.ProductResult {
	made := &product{number: uint32(len(t.vendor.byNumber)) + 1, Product: p.Product}
	made.CreatedMillis, made.UpdatedMillis = m.state.clock, m.state.clock
	if known != nil {
		made.CreatedMillis, made.UpdatedMillis = known.CreatedMillis, known.UpdatedMillis
	}
	detail := invalidProduct(&made.Product, m.store.Format())
	switch {
	case detail != "":
		return refusedProduct(core.InvalidField, detail)
	case known != nil && reflect.DeepEqual(known.Product, made.Product):
		return &license.ProductResult{Product: known.Product}
	case known != nil:
		return refusedProduct(core.AlreadyExists, core.WhyProductExists.Text())
	case len(t.vendor.byNumber) >= core.MaxProducts:
		return refusedProduct(core.PlanLimitExceeded, core.WhyProductsFull.Text())
	}
	t.vendor.admit(made)
	m.changedProduct(t, made, actionProductCreate, actor, &p.By)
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

func (m *Machine) changedProduct(t *tenant, p *product, action, actor string, by *license.By) {
	m.entry = license.Audit{Action: action, Result: resultSuccess, ProductID: p.ID, Actor: actor, Address: by.Address}
	m.recordAudit(t)
	m.put(key44(nil, prefixProduct, t.number, p.number), &p.Product)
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

// invoiceHook answers QueryInvoiceHook.
func (q *question) invoiceHook(*license.GetInvoiceHook) (*license.InvoiceHookResult, error) {
	result := &license.InvoiceHookResult{}
	code, err := q.read(func(v view) error {
		result.Invoice = v.tenant.vendor.invoice
		return nil
	})
	result.Code = code
	return result, err
}

// products answers QueryProducts.
func (q *question) products(ask *license.ListProducts) (*license.ProductPage, error) {
	page := &license.ProductPage{}
	code, err := q.read(func(v view) error {
		c := &v.tenant.vendor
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
		for _, p := range rest[:min(len(rest), pageSize(ask.Limit))] {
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

func (l *loader) invoiceHook(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 5)
	if err != nil {
		return err
	}
	return decode(&t.vendor.invoice, value)
}

func (l *loader) product(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	p := &product{number: number}
	if err := decode(&p.Product, value); err != nil {
		return err
	}
	if int(number) != len(t.vendor.byNumber)+1 || t.vendor.products[p.ID] != nil {
		return fmt.Errorf("want product %d of the account", len(t.vendor.byNumber)+1)
	}
	t.vendor.admit(p)
	return nil
}

// vendor adds the data of a vendor's account to the hash.
func (h *stateHasher) vendor(c *catalog) {
	h.add(&c.invoice)
	h.number(uint64(c.book.month))
	h.number(c.told)
	if e := c.book.endpoint; e != nil {
		h.add(&e.endpointRecord)
	}
	for _, p := range c.byNumber {
		h.add(&p.Product)
	}
}
