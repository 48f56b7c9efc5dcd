package demo

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
)

// CreateCompanies creates the vendors and customers in a new cluster. It comes before the plain demo, which keeps their names.
func (d *Demo) CreateCompanies(ctx context.Context) error {
	d.Kept = Kept{VendorKeys: map[string]string{}, SaleKeys: map[string]string{}, Webhooks: map[string]string{}}
	for i, v := range vendors {
		prefix, _, _ := strings.Cut(v.id, "-")
		req := platform.ProvisionRequest{
			Tenant:   platform.CreateTenantRequest{ID: core.TenantID(customers[i].id), Company: customers[i].name + mark},
			VendorID: core.VendorID(v.id), VendorName: v.name + mark, LicensePrefix: prefix, AppName: "Demo integration",
		}
		err := node.Patiently(ctx, node.BootPatience, func() error {
			made, err := platform.Provision(ctx, d.Node.Shard, req)
			d.VendorKeys[v.id] = made.VendorKey
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// MakePast sets the companies up, and takes them from the clock's time to the present.
func (d *Demo) MakePast(ctx context.Context) error {
	steps := []func(context.Context) error{d.putOwners, d.setUpOperator, d.setUpVendors, d.setUpCustomers, d.CatchUp, d.leaveOpen, d.sellToProspect}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (d *Demo) putOwners(ctx context.Context) error {
	return node.Patiently(ctx, node.BootPatience, func() (err error) {
		for i := 1; i < len(vendors); i++ {
			v, c := vendors[i].id, customers[i].id
			err = errors.Join(err,
				accounts.PutOwner(ctx, d.Node.Shard, core.VendorID(v).Account(), "user-demo", address("owner", v), "Demo Owner", d.Vendor.Password),
				accounts.PutOwner(ctx, d.Node.Shard, core.TenantID(c), "user-demo", address("owner", c), "Demo Owner", d.Customer.Password))
		}
		return err
	})
}

// invoiceSettings allow more than a month to pay: payInvoices comes an hour after the next turn of the month.
func invoiceSettings(seller company, prefix string) object {
	return object{
		"seller": seller.party(), "iban": "DE89370400440532013000", "tax_rate": 19, "payment_days": 45, "number_prefix": prefix,
		"note": "Demo data. Do not pay this invoice.",
	}
}

func (d *Demo) setUpOperator(ctx context.Context) error {
	s := d.asOperator(ctx)
	s.do("PUT /billing/settings", invoiceSettings(operator, "DEMO-"), nil)
	return s.err
}

func (d *Demo) setUpVendors(ctx context.Context) error {
	for _, v := range vendors {
		s := d.asVendor(ctx, v.id)
		s.do("PUT /billing/settings", invoiceSettings(v, "DEMO-"+strings.ToUpper(v.id[:1])+"-"), nil)
		for i := range sales {
			sale := &sales[i]
			p := sale.product
			if p.vendor != v.id {
				continue
			}
			s.do("POST /products", object{"product_id": p.id, "name": p.name}, nil)
			if i > 0 {
				s.do("POST /licenses/generate", d.order(sale), nil)
			}
			s.do("PUT /contacts/"+sale.customer, object{"name": "Purchasing", "email": address("purchasing", sale.customer)}, nil)
		}
		if v.id == firstVendor {
			d.subscribe(s, v.id, "license.provisioned", "license.renewed", "invoice.issued")
		}
		if s.err != nil {
			return s.err
		}
	}
	return nil
}

func crmAccount(customer string) string {
	if customer == firstCustomer {
		return platform.DemoAccount
	}
	return "DEMO-" + strings.ToUpper(customer)
}

// billedUntil returns the day before the month in which the demo begins. Vendors have sent the earlier invoices themselves.
func (d *Demo) billedUntil() time.Time {
	now := d.Clock.Now().UTC()
	return now.AddDate(0, 0, -now.Day())
}

// order returns the body that generates a sale's license.
func (d *Demo) order(s *sale) object {
	end := d.Clock.Present().UTC().AddDate(0, 0, s.endsIn)
	entitlement := object{
		"total_licenses": s.commit + s.overage, "commit_qty": s.commit, "max_overage": s.overage,
		"pricing": object{"commit_fee_monthly": s.fee, "overage_per_use": s.price, "currency": "EUR"},
	}
	if s.product.tokens {
		entitlement["weights"] = []object{{"product_id": solver, "units": solverUnits}, {"product_id": solverCore}}
	}
	customer := object{"crm_account_id": crmAccount(s.customer), "tenant_id": s.customer}
	for _, c := range append(customers[:], prospect) {
		if c.id == s.customer {
			customer["name"] = c.name + mark
		}
	}
	start := end.AddDate(0, 0, 1).AddDate(-1, 0, 0)
	contract := object{"start_date": start.Format(time.DateOnly), "end_date": end.Format(time.DateOnly), "auto_renew": true}
	if until := d.billedUntil(); until.After(start) {
		contract["billed_until"] = until.Format(time.DateOnly)
	}
	return object{
		"crm_opportunity_id": "demo-" + s.name(), "customer": customer, "product": object{"id": s.product.id, "name": s.product.name},
		"entitlement": entitlement, "auto_provision": true, "contract": contract,
	}
}

func (d *Demo) setUpCustomers(ctx context.Context) error {
	for i, c := range customers {
		s := d.asCustomer(ctx, c.id)
		s.do("PUT /billing-details", object{"buyer": c.party(), "reference": fmt.Sprint("DEMO-", 4711+i)}, nil)
		for j := range sales {
			if sale := &sales[j]; sale.customer == c.id {
				var made struct {
					Key string `json:"api_key"`
				}
				s.do("POST /keys/generate", object{
					"app_name": sale.product.name + mark, "expires_in_days": 3650, "metadata": object{"department": sale.department},
					"changing": []string{"hostname"}, "requests_per_hour": 100_000,
				}, &made)
				d.SaleKeys[sale.name()] = made.Key
			}
		}
		if c.id == firstCustomer {
			s.do("PUT /groups/students", object{"users": []string{address("yara", c.id), address("zeno", c.id)}}, nil)
			s.do("PUT /seat-rules/"+harness.id, object{"max": []object{{"group": "students", "seats": 2}}}, nil)
			s.do("PUT /budgets", object{"by": "department", "id": sales[2].department, "currency": "EUR", "amount": 5000}, nil)
			d.subscribe(s, c.id, "alert.raised", "license.provisioned", "license.renewed")
		}
		if s.do("POST /logout", nil, nil); s.err != nil {
			return s.err
		}
	}
	return nil
}

func (d *Demo) subscribe(s *session, account string, events ...string) {
	var made struct {
		ID string `json:"id"`
	}
	s.do("POST /webhooks", object{"url": d.hook, "events": events}, &made)
	d.Webhooks[account] = made.ID
}

// leaveOpen makes what still waits for an answer: invitations, and a request for seats. It also caps overage.
func (d *Demo) leaveOpen(ctx context.Context) error {
	s := d.asCustomer(ctx, firstCustomer)
	var held struct {
		Items []struct {
			ID      string `json:"license_id"`
			Product string `json:"product_id"`
		}
	}
	s.do("GET /licenses", nil, &held)
	var caps []object
	for _, l := range held.Items {
		for i := range sales {
			if sale := &sales[i]; sale.customer == firstCustomer && sale.product.id == l.Product && sale.maxCost > 0 {
				caps = append(caps, object{"license_id": l.ID, "max_cost": sale.maxCost})
			}
		}
		if l.Product == short.product.id {
			s.do("PUT /licenses/"+l.ID+"/seat-request", object{"commit_qty": short.peak, "note": "Our network team waits for seats on most days."}, nil)
		}
	}
	s.do("PATCH /settings", object{"overage": object{"caps": caps}}, nil)
	s.do("POST /users", object{"email": address("controlling", firstCustomer), "name": "Demo Controller", "role": "billing"}, nil)
	s.do("POST /users", object{"email": address("engineer", firstCustomer), "name": "Demo Engineer", "role": "viewer"}, nil)
	s.do("POST /logout", nil, nil)
	return s.err
}

func (d *Demo) sellToProspect(ctx context.Context) error {
	s := d.asVendor(ctx, awaited.product.vendor)
	s.do("POST /licenses/generate", d.order(&awaited), nil)
	s.do("PUT /contacts/"+prospect.id, object{"name": "Purchasing", "email": address("purchasing", prospect.id)}, nil)
	return s.err
}

// Resume continues the demo of an earlier start, whose webhooks may have had another port.
func (d *Demo) Resume(ctx context.Context) error {
	customer, vendor := d.asCustomer(ctx, firstCustomer), d.asVendor(ctx, firstVendor)
	customer.do("PATCH /webhooks/"+d.Webhooks[firstCustomer], object{"url": d.hook}, nil)
	customer.do("POST /logout", nil, nil)
	vendor.do("PATCH /webhooks/"+d.Webhooks[firstVendor], object{"url": d.hook}, nil)
	return errors.Join(d.unlessRefused(customer.err), d.unlessRefused(vendor.err), d.CatchUp(ctx))
}
