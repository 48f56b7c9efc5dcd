package node

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// errSuspended holds a vendor's mails back, so that an operator can stop one that sends false invoices.
var errSuspended = errors.New("the vendor is suspended")

// invoiceForMail is the outbox's Config.Invoice.
func (n *Node) invoiceForMail(ctx context.Context, seller core.VendorID, id string) (*notify.Invoice, error) {
	vendor, _, err := platform.Vendor(ctx, n.Shard, seller, shard.ReadOptions{})
	if err != nil {
		return nil, err
	}
	if vendor.Status == core.TenantSuspended {
		return nil, errSuspended
	}
	v, _, err := invoicing.ReadInvoice(ctx, n.Shard, seller, id, shard.ReadOptions{})
	if err != nil {
		return nil, err
	}
	doc := v.Document("")
	var pdf bytes.Buffer
	if err := doc.WritePDF(&pdf); err != nil {
		return nil, err
	}
	mailed := &notify.Invoice{
		Language: core.Language(doc.Language), CreditNote: doc.Kind == billing.KindCreditNote, Number: doc.Number,
		Total: wire.MoneyText(doc.Total, doc.Currency), Currency: doc.Currency, Due: doc.Due.String(), Cancels: doc.Cancels,
		Adds: doc.AddsSeats(), Units: doc.Lines[0].Units,
		Seller: notify.Address{Name: cmp.Or(doc.Seller.Name, vendor.Name), Email: doc.Seller.Email},
		PDF:    notify.Attachment{Name: doc.FileName("pdf"), ContentType: "application/pdf", Content: pdf.Bytes()},
	}
	if seller == core.OperatorVendor {
		return mailed, nil
	}
	signUp, _, err := shard.ReadDirectory(ctx, n.Shard, directory.QueryRegistration, &directory.GetTenant{ID: seller.Account()}, shard.ReadOptions{})
	if err != nil && !shard.IsRefusal(err) { // an operator's vendors have not signed up
		return nil, err
	}
	mailed.Vendor = cmp.Or(signUp.Registration.Domain, string(seller))
	return mailed, nil
}
