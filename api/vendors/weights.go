package vendors

import (
	"maps"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// readWeights returns the weights of a license of a product; none if any is invalid.
func readWeights(w *problem.Fields, sent []wire.ShownWeight, own core.ProductID) license.Weights {
	const field = "entitlement/weights"
	if len(sent) > core.MaxWeights {
		w.Check(true, field, "has at most %d", core.MaxWeights)
		return ""
	}
	list, seen, before := make([]license.Weight, len(sent)), map[core.ProductID]bool{}, len(*w)
	for i, one := range sent {
		at := field + "/" + strconv.Itoa(i)
		list[i] = license.Weight{ProductID: one.ProductID, Units: 1, Versions: one.Version}
		w.Check(core.ValidateID(string(one.ProductID)) != nil, at+"/product_id", core.ErrID.Error())
		w.Check(one.ProductID == own, at+"/product_id", "is the license's own product")
		w.Check(seen[one.ProductID], at+"/product_id", "has a weight already")
		if seen[one.ProductID] = true; one.Units != nil {
			list[i].Units = *one.Units
			w.Check(*one.Units < 1 || *one.Units > core.MaxSeatsPerCheckout, at+"/units", "must be 1 to %d", core.MaxSeatsPerCheckout)
		}
		if one.Version != "" {
			checkName(w, one.Version, at+"/version", false)
			_, err := license.ParseVersionRange(one.Version, fsm.LatestFormat)
			_, what := problem.Reworded(core.WhyNotAVersionRange.Text())
			w.Check(err != nil, at+"/version", what.Key)
		}
	}
	if len(*w) > before {
		return ""
	}
	return license.WeightsOf(list)
}

// readAttributes returns attributes as the JSON text that replies and tokens have, in order of name.
func readAttributes(w *problem.Fields, sent map[string]string) string {
	const field = "entitlement/attributes"
	if len(sent) == 0 || len(sent) > core.MaxAttributes {
		w.Check(len(sent) > 0, field, "has at most %d", core.MaxAttributes)
		return ""
	}
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		if core.ValidateID(name) != nil {
			w.Check(true, field, "has a name that is not valid: %s", problem.Message{Key: core.ErrID.Error()})
		} else if sent[name] != "" {
			w.Text(field+"/"+name, sent[name], core.MaxAttributeBytes)
		}
		text = wire.AppendString(append(wire.AppendString(append(text, ','), name), ':'), sent[name])
	}
	text[0] = '{'
	if text = append(text, '}'); len(text) > core.MaxAttributeBytes {
		w.Check(true, field, "must be at most %d bytes", core.MaxAttributeBytes)
		return ""
	}
	return string(text)
}
