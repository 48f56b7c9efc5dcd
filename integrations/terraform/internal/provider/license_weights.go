package provider

import (
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// While a license's weights or attributes are null in the state, they are neither read nor sent. So a configuration
// that doesn't know of them keeps what the portal or the API has set.

const leftAlone = " If the configuration has never had any, those that were set elsewhere stay."

var weightType = types.ObjectType{AttrTypes: map[string]attr.Type{"units": types.Int64Type, "version": types.StringType}}

func weightsAttribute() schema.Attribute {
	return schema.MapNestedAttribute{
		Optional: true,
		MarkdownDescription: "Other products that draw on the license's seats, by their IDs: for tokens and suites. " +
			"Removing a product or raising its units counts as a price increase." + leftAlone,
		Validators: []validator.Map{mapvalidator.SizeAtMost(core.MaxWeights), mapvalidator.KeysAre(isID), mapvalidator.NoNullValues()},
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"units":   count("The seats that one seat of this product takes. Default: 1.", 1, 1, core.MaxSeatsPerCheckout),
			"version": optional("The range of this product's versions. Default: the license's."),
		}},
	}
}

func attributesAttribute() schema.Attribute {
	return schema.MapAttribute{
		Optional: true, ElementType: types.StringType,
		MarkdownDescription: "The vendor's own data, such as an edition, which applications get with their seats." + leftAlone,
		Validators: []validator.Map{
			mapvalidator.SizeAtMost(core.MaxAttributes), mapvalidator.KeysAre(isID), mapvalidator.NoNullValues(),
			mapvalidator.ValueStringsAre(stringvalidator.Any(tidy{}, stringvalidator.OneOf(""))),
		},
	}
}

// changedWeights returns the weights to send, or nil if they are as they were.
func changedWeights(was, now types.Map) mgmt.NewWeights {
	if now.IsNull() && was.IsNull() || now.Equal(was) {
		return nil
	}
	all, elements := mgmt.NewWeights{}, now.Elements()
	for _, product := range slices.Sorted(maps.Keys(elements)) {
		w := elements[product].(types.Object).Attributes()
		all = append(all, mgmt.NewWeight{
			ProductID: product, Units: w["units"].(types.Int64).ValueInt64Pointer(), Version: w["version"].(types.String).ValueStringPointer(),
		})
	}
	return all
}

// changedAttributes is like changedWeights.
func changedAttributes(was, now types.Map) mgmt.NewAttributes {
	if now.IsNull() && was.IsNull() || now.Equal(was) {
		return nil
	}
	return textMapOf(now)
}

func weightsOf(all mgmt.Weights) types.Map {
	elements := map[string]attr.Value{}
	for _, w := range all {
		elements[w.ProductID] = types.ObjectValueMust(weightType.AttrTypes, map[string]attr.Value{
			"units": types.Int64Value(w.Units), "version": textOrNull(w.Version),
		})
	}
	return types.MapValueMust(weightType, elements)
}
