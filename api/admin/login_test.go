package admin

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/openid"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestWhereOperatorsComeBackTo(t *testing.T) {
	s := apitest.NewProbe(t, func(cfg *apitest.Config) {
		cfg.Operators = accounts.OperatorsOpenID{Issuer: "https://id.example", ClientID: "id", ClientSecret: "secret", TrustEmail: true}
	}).Server
	for _, c := range [][3]string{
		{"http://n1:8081", "", "http://n1:8081"}, {"https://n1:8081", "", "https://n1:8081"},
		{"http://n1:8081", "https://n1:8081", "https://n1:8081"}, {"http://n1:8081", "https://other", "http://n1:8081"},
	} {
		r := httptest.NewRequest("POST", c[0], nil)
		r.Header.Set("Origin", c[1])
		client, _, err := (&Call{server: adminOf(s), NetCall: &edge.NetCall{R: r}}).openID()
		require.NoError(t, err)
		require.Equal(t, &openid.Client{
			Issuer: "https://id.example", ID: "id", Secret: "secret", Redirect: c[2] + "/login", Groups: true, TrustEmail: true, Trusts: "set --openid-trust-email",
		}, client)
	}
}
