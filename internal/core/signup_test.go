package core

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSignUpRefusesReservedNamesAndTheirLookAlikes(t *testing.T) {
	for _, id := range []TenantID{"www", "api", "admin", "vendors", "mail", "adrnin", "maii", "ma1l", "vendor5s-", "vvww", "l0gin", "postmaster", "Www", ""} {
		if err := id.ValidateSignUp(); !errors.Is(err, ErrTenantID) {
			t.Errorf("%q: %v", id, err)
		}
	}
	for _, id := range []TenantID{"mercedes", "bmw", "tesla", "a1", "modern"} {
		if err := id.ValidateSignUp(); err != nil {
			t.Errorf("%q: %v", id, err)
		}
	}
	for _, id := range []VendorID{"operator", "0perator", "Vector-de", "vector.de", "@x", "vector_de", ""} {
		if err := id.ValidateSignUp(); !errors.Is(err, ErrVendorID) {
			t.Errorf("%q: %v", id, err)
		}
	}
	if err := VendorID("vector-de").ValidateSignUp(); err != nil {
		t.Error(err)
	}
	if VendorID("Vector-DE").Account().Skeleton() != VendorID("vector-de").Account().Skeleton() {
		t.Error("an operator's vendor in capitals is no other one")
	}
	for a, b := range map[TenantID]TenantID{"modern": "modem", "paypal": "paypa1", "volvo": "v0lvo", "vvolvo": "wolvo"} {
		if a.Skeleton() != b.Skeleton() {
			t.Errorf("%q and %q look alike", a, b)
		}
	}
	if TenantID("mercedes").Skeleton() == TenantID("mercedez").Skeleton() {
		t.Error("another word")
	}
}

func TestReservedVendorIDsSaySo(t *testing.T) {
	for id, want := range map[VendorID]string{"www": "www is reserved", "0perator": ErrVendorID.Error(), "operat0r": "operat0r is reserved"} {
		if err := id.ValidateSignUp(); err == nil || err.Error() != want {
			t.Errorf("%q: %v", id, err)
		}
	}
}

func TestCountries(t *testing.T) {
	if n := len(strings.Fields(countries)); n != 249 {
		t.Errorf("%d countries, ISO 3166-1 has 249", n)
	}
	for code, want := range map[string]bool{"DE": true, "ZW": true, "AD": true, "de": false, "UK": false, "XX": false, "": false, "D": false, "E ": false, " D": false, "DEU": false} {
		if ValidCountry(code) != want {
			t.Errorf("%q", code)
		}
	}
}

// TestReservedNames: the platform's own hosts are nobody's, and an operator may give away the other names.
func TestReservedNames(t *testing.T) {
	for id := range strings.FieldsSeq(`admin api app assets billing cdn cloudlicenses docs help internal localhost login mail ns ns1 ns2 root
		smtp static status support vendor vendors www`) {
		require.EqualError(t, TenantID(id).Validate(), id+" is reserved")
	}
	for id := range strings.FieldsSeq(`abuse account accounts administrator auth autoconfig autodiscover blog console dashboard dns download
		email ftp hostmaster imap info invoice isatap ldap legal license licenses mta-sts mx noreply oauth operator packages partner payment
		payments pop pop3 portal postmaster pricing privacy proxy register security server shop signin signup sso ssl sysadmin system team
		tenant tenants verify vpn web webmail webmaster welcome wpad ww wwww`) {
		require.NoError(t, TenantID(id).Validate())
		require.EqualError(t, TenantID(id).ValidateSignUp(), id+" is reserved")
	}
	require.NotErrorIs(t, TenantID("www").Validate(), ErrVendorID)
	require.NotErrorIs(t, VendorID("www").ValidateSignUp(), ErrTenantID)
}
