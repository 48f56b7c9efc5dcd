package apitest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"
)

// SignUp is a registration with members set by path ("tenant.id").
func SignUp(id string, set ...string) string {
	members := map[string]string{
		"company.name": "Mercedes-Benz AG", "company.domain": id + ".com", "company.country": "DE", "company.tax_id": "DE123456789",
		"tenant.id": id, "tenant.region": "eu-central", "tenant.plan": "enterprise",
		"admin.email": "admin@" + id + ".com", "admin.name": "License Administrator",
	}
	for i := 0; i < len(set); i += 2 {
		members[set[i]] = set[i+1]
	}
	var parts []string
	for _, part := range []string{"company name domain country tax_id", "tenant id region plan", "admin email name"} {
		names := strings.Fields(part)
		var inner []string
		for _, name := range names[1:] {
			value, err := json.Marshal(members[names[0]+"."+name])
			if err != nil {
				panic(err)
			}
			inner = append(inner, fmt.Sprintf("%q:%s", name, value))
		}
		parts = append(parts, fmt.Sprintf("%q:{%s}", names[0], strings.Join(inner, ",")))
	}
	return "{" + strings.Join(parts, ",") + "}"
}

func AskApex(t *testing.T, path, body string) *Reply {
	t.Helper()
	return Send(t, Live.Edge, "localhost", "POST", "/api/v1/tenants/"+path, body)
}

// FreshID is an id that no other test has, nor one that looks like it.
func FreshID() string {
	unique := uuid.New()
	return "s" + strings.NewReplacer("0", "g", "1", "h").Replace(fmt.Sprintf("%x", unique[8:]))
}

func Verification(id, token string) string {
	return fmt.Sprintf(`{"tenant_id":%q,"verification_token":%q}`, id, token)
}

// RecordOf is the TXT record that a registration asks for.
func RecordOf(t *testing.T, r *Reply) (name, token string) {
	t.Helper()
	record := r.Body["verification"].(map[string]any)["dns_record"].(map[string]any)
	token, ok := strings.CutPrefix(record["value"].(string), "cloudlicenses-verify=")
	require.True(t, ok)
	return record["name"].(string), token
}

// VendorSignUp is a vendor's registration; what follows the id replaces members
// of its vendor.
func VendorSignUp(id string, vendor ...string) string {
	members := fmt.Sprintf(`"id":%q,"region":"eu-central"`, id)
	if len(vendor) > 0 {
		members = strings.Join(vendor, ",")
	}
	return fmt.Sprintf(`{"company":{"name":"Vector Informatik GmbH","domain":"%[1]s.com","country":"DE"},"vendor":{%[2]s},
		"admin":{"email":"admin@%[1]s.com","name":"Vendor Administrator"}}`, id, members)
}

func VendorVerification(id, token string) string {
	return fmt.Sprintf(`{"vendor_id":%q,"verification_token":%q}`, id, token)
}
