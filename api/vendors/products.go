package vendors

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// vendorProductRoutes returns the routes for a vendor's catalog.
func vendorProductRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/products", Name: "products", On: edge.OnVendors, Action: core.ActViewLicenses, Handle: serveProducts},
		{Method: "POST", Path: "/api/v1/products", Name: "product_create", On: edge.OnVendors, Action: core.ActManageSettings, Handle: serveCreateProduct},
		{Method: "GET", Path: "/api/v1/products/{id}", Name: "product", On: edge.OnVendors, Action: core.ActViewLicenses, Handle: serveProduct},
		{Method: "PATCH", Path: "/api/v1/products/{id}", Name: "product_update", On: edge.OnVendors, Action: core.ActManageSettings, Handle: serveUpdateProduct},
		{Method: "GET", Path: "/api/v1/products/{id}/releases", Name: "releases", On: edge.OnVendors, Action: core.ActViewLicenses, Handle: serveReleases},
		{Method: "POST", Path: "/api/v1/products/{id}/releases", Name: "release_register", On: edge.OnVendors, Action: core.ActManageSettings, Handle: serveRegisterRelease},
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
	return catalogProduct{p.ID, p.Name, p.Constraint, p.MinLibVersion, p.Archived, wire.TimeText(p.CreatedMillis), wire.TimeText(p.UpdatedMillis)}
}

// productChange holds the members of a product that can be changed.
type productChange struct {
	Name          *string `json:"name"`
	Version       *string `json:"version"`
	MinLibVersion *string `json:"min_lib_version"`
	Archived      *bool   `json:"archived"`
}

func (in *productChange) command(w *problem.Fields) *license.PutProduct {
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
	w.Check(!core.ValidName(put.Product.Name), "name", "must be text without control characters, which can be invisible")
	return put
}

// serveCreateProduct handles POST /api/v1/products.
func serveCreateProduct(c *edge.Call) {
	var in struct {
		ID *string `json:"product_id"`
		productChange
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	put := in.command(&w)
	w.Check(in.ID == nil, "product_id", "is missing")
	w.Check(in.Name == nil, "name", "is missing")
	if !c.Valid(w) {
		return
	}
	put.Create, put.Product.ID = true, core.ProductID(*in.ID)
	putProduct(c, put, in.MinLibVersion != nil, fasthttp.StatusCreated)
}

// serveUpdateProduct handles PATCH /api/v1/products/{id}.
func serveUpdateProduct(c *edge.Call) {
	var in productChange
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	put := in.command(&w)
	if !c.Valid(w) {
		return
	}
	put.Product.ID = core.ProductID(c.PathID)
	putProduct(c, put, in.MinLibVersion != nil, fasthttp.StatusOK)
}

// putProduct stores a product and sends it.
func putProduct(c *edge.Call, put *license.PutProduct, newMinimum bool, status int) {
	if product, ok := storeProduct(c, put, newMinimum); ok {
		c.Send(status, showProduct(product))
	}
}

// storeProduct stores a product. What it demands or knows of its clients also applies to the
// licenses that exist, if push is set: there may be some before the product is in the catalog.
func storeProduct(c *edge.Call, put *license.PutProduct, push bool) (*license.Product, bool) {
	put.By = c.By()
	result, ok := edge.Do(c, license.OpPutProduct, put)
	if !ok {
		return nil, false
	}
	if push {
		if err := platform.PushMinClientVersion(c.Context(), c.Shard, c.Vendor, &result.Product); err != nil {
			c.Fail(err)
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
func serveReleases(c *edge.Call) {
	if page, ok := products(c, &license.ListProducts{ID: core.ProductID(c.PathID)}); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(page.Items[0].Releases, "", showRelease))
	}
}

// serveRegisterRelease handles POST /api/v1/products/{id}/releases.
func serveRegisterRelease(c *edge.Call) {
	var in struct {
		Version string   `json:"version"`
		Hashes  []string `json:"hashes"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Version == "", "version", "is missing")
	w.Check(!edge.Printable([]byte(in.Version)), "version", "must be text without control characters")
	w.Check(len(in.Hashes) == 0, "hashes", "is missing")
	if !c.Valid(w) {
		return
	}
	release := license.ProductRelease{Version: in.Version, Files: in.Hashes}
	put := &license.PutProduct{Set: license.ChangedRelease, Product: license.Product{ID: core.ProductID(c.PathID), Releases: []license.ProductRelease{release}}}
	if _, ok := storeProduct(c, put, true); ok {
		c.Send(fasthttp.StatusCreated, showRelease(&release))
	}
}

// products reads a page of the catalog. If it returns false, the refusal has been sent.
func products(c *edge.Call, list *license.ListProducts) (*license.ProductPage, bool) {
	o, ok := c.Options()
	if !ok {
		return nil, false
	}
	list.Cursor, list.Limit = o.Cursor, o.Limit
	page, fresh, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryProducts, list, o.Read)
	if shard.RefusedWith(err, core.ProductNotFound) {
		c.Fresh(&fresh)
		c.Refuse(&problem.Problem{Code: core.ProductNotFound, Detail: "the vendor has no such product"})
		return nil, false
	}
	return page, c.Answered(&fresh, err)
}

// serveProducts handles GET /api/v1/products.
func serveProducts(c *edge.Call) {
	if page, ok := products(c, &license.ListProducts{}); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(page.Items, page.Next, showProduct))
	}
}

// serveProduct handles GET /api/v1/products/{id}.
func serveProduct(c *edge.Call) {
	if page, ok := products(c, &license.ListProducts{ID: core.ProductID(c.PathID)}); ok {
		c.Send(fasthttp.StatusOK, showProduct(&page.Items[0]))
	}
}
