package provider

import (
	"encoding/json"
	"math/big"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"golang.org/x/net/idna"
)

// known reports whether all values are neither null nor unknown.
func known(values ...attr.Value) bool {
	return !slices.ContainsFunc(values, func(v attr.Value) bool { return v.IsNull() || v.IsUnknown() })
}

// failure drops a reply that is not needed.
func failure[T any](_ T, err error) error { return err }

func textOrNull(text string) types.String {
	if text == "" {
		return types.StringNull()
	}
	return types.StringValue(text)
}

// textsOf never returns nil, which the server would take as "leave unchanged".
func textsOf(set types.Set) []string {
	all := []string{}
	for _, element := range set.Elements() {
		all = append(all, element.(types.String).ValueString())
	}
	return all
}

func setOf(all []string) types.Set {
	var elements []attr.Value
	for _, text := range slices.Compact(slices.Sorted(slices.Values(all))) {
		elements = append(elements, types.StringValue(text))
	}
	return types.SetValueMust(types.StringType, elements)
}

func textMapOf(m types.Map) map[string]string {
	all := map[string]string{}
	for name, element := range m.Elements() {
		all[name] = element.(types.String).ValueString()
	}
	return all
}

func mapOf(all map[string]string) types.Map {
	elements := map[string]attr.Value{}
	for name, text := range all {
		elements[name] = types.StringValue(text)
	}
	return types.MapValueMust(types.StringType, elements)
}

// amountOf returns the decimal digits of an amount, or nil. Money never passes through a float64.
func amountOf(n types.Number) *json.Number {
	if n.IsNull() {
		return nil
	}
	return new(json.Number(n.ValueBigFloat().Text('f', -1)))
}

// parseNumber rounds as Terraform does, so that 0.10 from the server equals 0.1 from a
// configuration. It returns nil for null.
func parseNumber(n json.Number) *big.Float {
	f, _, _ := big.ParseFloat(string(n), 10, 512, big.ToNearestEven)
	return f
}

func numberOf(n json.Number) types.Number { return types.NumberValue(parseNumber(n)) }

// spelled returns the prior value if the server's is only another spelling of it, so that the
// server's normal forms are not taken for drift.
func spelled(prior types.String, remote string, normal func(string) string) types.String {
	if known(prior) && normal(prior.ValueString()) == normal(remote) {
		return prior
	}
	return textOrNull(remote)
}

// spelledSet is spelled for each element.
func spelledSet(prior types.Set, remote []string, normal func(string) string) types.Set {
	spellings := map[string][]string{}
	for _, text := range textsOf(prior) {
		spellings[normal(text)] = append(spellings[normal(text)], text)
	}
	var all []string
	for _, text := range remote {
		if own := spellings[normal(text)]; own != nil {
			all = append(all, own...)
		} else {
			all = append(all, text)
		}
	}
	return setOf(all)
}

// normalNetwork returns text itself if it is neither a network nor an address.
func normalNetwork(text string) string {
	prefix, err := netip.ParsePrefix(text)
	if address, notOne := netip.ParseAddr(text); notOne == nil {
		prefix = netip.PrefixFrom(address, address.BitLen())
	} else if err != nil {
		return text
	}
	if prefix.Addr().Is4In6() {
		prefix = netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()-96)
	}
	return prefix.Masked().String()
}

func normalDomain(text string) string {
	text = strings.ToLower(strings.TrimSuffix(strings.TrimSpace(text), "."))
	if ascii, err := idna.Lookup.ToASCII(text); err == nil {
		return ascii
	}
	return text
}

func normalEmail(text string) string {
	local, domain, _ := strings.Cut(strings.TrimSpace(text), "@")
	return strings.ToLower(local) + "@" + normalDomain(domain)
}

// normalSAN ignores case where the server does: in DNS names, and in the hosts of addresses and URIs.
func normalSAN(text string) string {
	if uri, err := url.Parse(text); err == nil && uri.Scheme != "" {
		uri.Host = strings.ToLower(uri.Host)
		return uri.String()
	}
	host := strings.LastIndexByte(text, '@') + 1
	return text[:host] + strings.ToLower(text[host:])
}

// normalCRMID returns the 15 characters of a Salesforce ID that has 18, whose last three encode
// which of the others are capitals. Other IDs stay as they are.
func normalCRMID(id string) string {
	if len(id) != 18 {
		return id
	}
	for group := range 3 {
		capitals := 0
		for bit, letter := range []byte(id[5*group : 5*group+5]) {
			if 'A' <= letter && letter <= 'Z' {
				capitals |= 1 << bit
			}
		}
		if id[15+group] != "ABCDEFGHIJKLMNOPQRSTUVWXYZ012345"[capitals] {
			return id
		}
	}
	return id[:15]
}

func sameCRMID(a, b string) bool { return normalCRMID(a) == normalCRMID(b) }
