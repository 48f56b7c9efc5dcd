package api

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// vendorProductRoutes returns the routes for a vendor's catalog.
func vendorProductRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/products", name: "products", on: onVendors, action: core.ActViewLicenses, handle: (*call).serveProducts},
		{method: "POST", path: "/api/v1/products", name: "product_create", on: onVendors, action: core.ActManageSettings, handle: (*call).serveCreateProduct},
		{method: "GET", path: "/api/v1/products/{id}", name: "product", on: onVendors, action: core.ActViewLicenses, handle: (*call).serveProduct},
		{method: "PATCH", path: "/api/v1/products/{id}", name: "product_update", on: onVendors, action: core.ActManageSettings, handle: (*call).serveUpdateProduct},
		{method: "GET", path: "/api/v1/products/{id}/releases", name: "releases", on: onVendors, action: core.ActViewLicenses, handle: (*call).serveReleases},
		{method: "POST", path: "/api/v1/products/{id}/releases", name: "release_register", on: onVendors, action: core.ActManageSettings, handle: (*call).serveRegisterRelease},
	}
}

// catalogProduct is a product in replies.
type catalogProduct struct {
	ID            core.ProductID `json:"product_id"`
	Name          string         `json:"name"`
	Version       string         `json:"version"`
	MinLibVersion string         `json:"min_lib_version"`
	Archived      bool           `json:"archived"`
	CreatedAt     *string        `json:"created_at"`
	UpdatedAt     *string        `json:"updated_at"`
}

func showProduct(p *license.Product) catalogProduct {
	return catalogProduct{p.ID, p.Name, p.Constraint, p.MinLibVersion, p.Archived, timeText(p.CreatedMillis), timeText(p.UpdatedMillis)}
}

// productChange holds the members of a product that can be changed.
type productChange struct {
	Name          *string `json:"name"`
	Version       *string `json:"version"`
	MinLibVersion *string `json:"min_lib_version"`
	Archived      *bool   `json:"archived"`
}

func (in *productChange) command(w *fieldErrors) *license.PutProduct {
	put := &license.PutProduct{}
	take := func(member license.Changed, from *string, into *string) {
		if from != nil {
			put.Set |= member
			*into = *from
		}
	}
	take(license.ChangedName, in.Name, &put.Product.Name)
	take(license.ChangedConstraint, in.Version, &put.Product.Constraint)
	take(license.ChangedMinLibVersion, in.MinLibVersion, &put.Product.MinLibVersion)
	if in.Archived != nil {
		put.Set |= license.ChangedArchived
		put.Product.Archived = *in.Archived
	}
	w.check(!core.ValidName(put.Product.Name), "name", "must be text without control characters, which can be invisible")
	return put
}

// serveCreateProduct handles POST /api/v1/products.
func (c *call) serveCreateProduct() {
	var in struct {
		ID *string `json:"product_id"`
		productChange
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	put := in.command(&w)
	w.check(in.ID == nil, "product_id", "is missing")
	w.check(in.Name == nil, "name", "is missing")
	if !c.valid(w) {
		return
	}
	put.Create, put.Product.ID = true, core.ProductID(*in.ID)
	c.putProduct(put, in.MinLibVersion != nil, fasthttp.StatusCreated)
}

// serveUpdateProduct handles PATCH /api/v1/products/{id}.
func (c *call) serveUpdateProduct() {
	var in productChange
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	put := in.command(&w)
	if !c.valid(w) {
		return
	}
	put.Product.ID = core.ProductID(c.pathID)
	c.putProduct(put, in.MinLibVersion != nil, fasthttp.StatusOK)
}

// putProduct stores a product and sends it.
func (c *call) putProduct(put *license.PutProduct, newMinimum bool, status int) {
	if product, ok := c.storeProduct(put, newMinimum); ok {
		c.send(status, showProduct(product))
	}
}

// storeProduct stores a product. What it demands or knows of its clients also applies to the
// licenses that exist, if push is set: there may be some before the product is in the catalog.
func (c *call) storeProduct(put *license.PutProduct, push bool) (*license.Product, bool) {
	put.By = c.by()
	result, ok := do(c, license.OpPutProduct, put)
	if !ok {
		return nil, false
	}
	if push {
		if err := platform.PushMinClientVersion(c.context(), c.server.shard, c.vendor, &result.Product); err != nil {
			c.fail(err)
			return nil, false
		}
	}
	return &result.Product, true
}

// shownRelease is a release of a product in replies.
type shownRelease struct {
	Version string   `json:"version"`
	Hashes  []string `json:"hashes"`
}

func showRelease(r *license.ProductRelease) shownRelease { return shownRelease{r.Version, r.Files} }

// serveReleases handles GET /api/v1/products/{id}/releases.
func (c *call) serveReleases() {
	if page, ok := c.products(&license.ListProducts{ID: core.ProductID(c.pathID)}); ok {
		c.send(fasthttp.StatusOK, newPage(page.Items[0].Releases, "", showRelease))
	}
}

// serveRegisterRelease handles POST /api/v1/products/{id}/releases.
func (c *call) serveRegisterRelease() {
	var in struct {
		Version string   `json:"version"`
		Hashes  []string `json:"hashes"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.Version == "", "version", "is missing")
	w.check(!printable([]byte(in.Version)), "version", "must be text without control characters")
	w.check(len(in.Hashes) == 0, "hashes", "is missing")
	if !c.valid(w) {
		return
	}
	release := license.ProductRelease{Version: in.Version, Files: in.Hashes}
	put := &license.PutProduct{Set: license.ChangedRelease, Product: license.Product{ID: core.ProductID(c.pathID), Releases: []license.ProductRelease{release}}}
	if _, ok := c.storeProduct(put, true); ok {
		c.send(fasthttp.StatusCreated, showRelease(&release))
	}
}

// products reads a page of the catalog. If it returns false, the refusal has been sent.
func (c *call) products(list *license.ListProducts) (*license.ProductPage, bool) {
	o, ok := c.options()
	if !ok {
		return nil, false
	}
	list.Cursor, list.Limit = o.cursor, o.limit
	page, fresh, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QueryProducts, list, o.read)
	if shard.RefusedWith(err, core.ProductNotFound) {
		c.fresh(&fresh)
		c.refuse(&problem{code: core.ProductNotFound, detail: "the vendor has no such product"})
		return nil, false
	}
	return page, c.answered(&fresh, err)
}

// serveProducts handles GET /api/v1/products.
func (c *call) serveProducts() {
	if page, ok := c.products(&license.ListProducts{}); ok {
		c.send(fasthttp.StatusOK, newPage(page.Items, page.Next, showProduct))
	}
}

// serveProduct handles GET /api/v1/products/{id}.
func (c *call) serveProduct() {
	if page, ok := c.products(&license.ListProducts{ID: core.ProductID(c.pathID)}); ok {
		c.send(fasthttp.StatusOK, showProduct(&page.Items[0]))
	}
}
