package agent

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// check returns what is wrong with a member that is there; empty if nothing is.
type check func(o object, name string) string

func unless(ok bool, wrong string) string {
	if ok {
		return ""
	}
	return wrong
}

func isText(most int) check {
	return func(o object, name string) string {
		text := o.text(name)
		return unless(text != "" && utf8.RuneCountInString(text) <= most && !strings.ContainsFunc(text, unicode.IsControl),
			fmt.Sprintf("must be 1 to %d characters, none of them a control character", most))
	}
}

func isNumber(least, most int64) check {
	return func(o object, name string) string {
		n := o.number(name, 0)
		return unless(n >= least && n <= most, fmt.Sprintf("must be an integer from %d to %d", least, most))
	}
}

func isFlag(o object, name string) string {
	return unless(member[*bool](o, name) != nil, "must be true or false")
}

func isMetadata(o object, name string) string {
	return unless(member[object](o, name) != nil && len(o[name]) <= core.MaxMetadataBytes,
		fmt.Sprintf("must be an object of at most %d bytes", core.MaxMetadataBytes))
}

func isFallbacks(o object, name string) string {
	names := member[[]string](o, name)
	return unless(names != nil && len(names) <= core.MaxFallbacks, fmt.Sprintf("must be up to %d products or licenses", core.MaxFallbacks))
}

func isWith(o object, name string) string {
	items := member[[]object](o, name)
	return unless(items != nil && len(items) <= core.MaxWith, fmt.Sprintf("must be up to %d objects", core.MaxWith))
}

// furtherProduct stands beside the kinds of operations for an item of a checkout's "with".
const furtherProduct = "with"

var (
	isCount  = isNumber(1, core.MaxSeatsPerCheckout)
	isID     = isText(core.MaxIDLength)
	isBorrow = isNumber(seconds(core.MinTTL), core.MaxBorrowDays*86400)

	// membersOf are the members that an operation may have, requiredOf those that it must have.
	membersOf = map[string]map[string]check{
		opCheckout: {
			"product_id": isID, "vendor_id": isID, "version": isID, "ticket_id": isID, "project": isText(core.MaxUserLength),
			"user": isText(core.MaxUserLength), "count": isCount, "with": isWith,
			"ttl_seconds":  isNumber(seconds(core.MinTTL), seconds(core.MaxTTL)),
			"wait_seconds": isNumber(0, seconds(core.MaxWait)), "borrow_seconds": isBorrow,
			"allow_overage": isFlag, "regain": isFlag, "token": isFlag, "nonce": isID, "metadata": isMetadata, "fallbacks": isFallbacks,
		},
		opHeartbeat:    {"lease_id": isID, "token": isFlag, "nonce": isID, "idle": isFlag, "borrow_seconds": isBorrow},
		opReturn:       {"lease_id": isID, "crashed": isFlag},
		furtherProduct: {"product_id": isID, "count": isCount, "version": isID},
	}
	requiredOf = map[string][]string{
		opCheckout: {"product_id", "user"}, opHeartbeat: {"lease_id"}, opReturn: {"lease_id"}, furtherProduct: {"product_id"},
	}
)

// validate refuses an operation that the server would refuse for its form.
func validate(op *operation) (refusal reply, ok bool) {
	if refusal, ok := validateMembers(op.kind, op.fields, "/"); !ok {
		return refusal, false
	}
	products := []string{core.LowerName(op.fields.text("product_id"))}
	for i, item := range op.further() {
		at, product := fmt.Sprintf("/with/%d/", i), core.LowerName(item.text("product_id"))
		if refusal, ok := validateMembers(furtherProduct, item, at); !ok {
			return refusal, false
		}
		if slices.Contains(products, product) {
			return invalid("pointer", at+"product_id", "is in the checkout already: raise its count instead"), false
		}
		products = append(products, product)
	}
	return reply{}, true
}

// validateMembers checks an object of a kind. at is what the pointers of its members begin with.
func validateMembers(kind string, o object, at string) (refusal reply, ok bool) {
	for _, name := range slices.Sorted(maps.Keys(o)) {
		check := membersOf[kind][name]
		if check == nil {
			return malformed(fmt.Sprintf("unknown member %.40q", name)), false
		}
		if !o.has(name) {
			continue
		}
		if wrong := check(o, name); wrong != "" {
			return invalid("pointer", at+name, wrong), false
		}
	}
	for _, name := range requiredOf[kind] {
		if !o.has(name) {
			return invalid("pointer", at+name, "is required"), false
		}
	}
	return reply{}, true
}
