package body

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// with decodes the further products of a job.
func (d *Decoder) with() (items []license.Item) {
	if !d.open('[') {
		d.wrongType("/with", "must be an array")
		return nil
	}
	i := 0
	for first := true; d.more(&first, ']'); i++ {
		if i >= core.MaxWith {
			d.Skip()
			continue
		}
		items = append(items, d.item("/with/"+strconv.Itoa(i)))
	}
	if i > core.MaxWith {
		d.complain("/with", "has at most %d", core.MaxWith)
	}
	return items
}

func (d *Decoder) item(at string) license.Item {
	item := license.Item{Count: 1}
	if !d.open('{') {
		d.wrongType(at, "must be an object")
		return item
	}
	var seen, null field
	for first := true; d.more(&first, '}'); {
		name := d.key()
		f := fieldOf(name)
		switch {
		case d.Failed():
		case f&(fieldProduct|fieldCount|fieldVersion) == 0:
			d.fail("unknown member %s", quoteName(name))
		case seen&f != 0:
			d.duplicate(name)
		case d.peek() == 'n':
			d.literal("null")
			null |= f
		case f == fieldProduct:
			item.ProductID = core.ProductID(d.id(at + "/product_id"))
		case f == fieldCount:
			item.Count = d.number64(at+"/count", 1, core.MaxSeatsPerCheckout)
		default:
			item.Version = string(d.text(at+"/version", core.MaxIDLength, byteCount))
		}
		if seen |= f; d.Failed() {
			return item
		}
	}
	if !d.Failed() && seen&^null&fieldProduct == 0 {
		d.complain(at+"/product_id", "is required")
	}
	return item
}

// refuseRepeated complains of a product that a job names twice, in whichever case.
func (d *Decoder) refuseRepeated(o *Operation) {
	with := o.Seats.With
	for i, item := range with {
		same := func(other license.Item) bool {
			return strings.EqualFold(string(other.ProductID), string(item.ProductID))
		}
		if item.ProductID != "" && (same(license.Item{ProductID: core.ProductID(o.Product)}) || slices.ContainsFunc(with[:i], same)) {
			d.complain("/with/"+strconv.Itoa(i)+"/product_id", "is in the checkout already: raise its count instead")
		}
	}
}
