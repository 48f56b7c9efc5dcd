package problem

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// plainDetails has words for people in place of those details that name routes, members and bytes.
var plainDetails = map[string]string{
	"the body has invalid fields":                                "some entries are not valid",
	"the query has invalid parameters":                           "some filters are not valid",
	core.ErrEmail.Error():                                        "must be an e-mail address, without accented letters before the @",
	"must be a country's code of ISO 3166-1 alpha-2, such as DE": "must be a country code such as DE",
	core.ErrCurrency.Error():                                     "must be a currency code such as EUR",
	Words[core.WhyRegionWithoutGroup]:                            "the region %s is not available",

	"there is no session, or it has ended: log in with POST /api/v1/login":                "your session has ended: log in again",
	"send Authorization: Bearer <API key of a vendor>, or log in with POST /api/v1/login": "your session has ended: log in again",
	"the role of the session's user does not allow this":                                  "your role does not allow this",
	"this account demands a second factor, and you have none: set it up with POST %s":     "your company requires a second factor: set it up first",
	"passwords are turned off: log in by GET %s":                                          "passwords are turned off: log in with single sign-on",
	"is missing: say which vendor's user it is":                                           "enter your vendor ID",
	Words[core.WhyOnlySSO]:         "passwords and passkeys are turned off: log in with single sign-on",
	Words[core.WhyProofMissing]:    "you logged in more than ten minutes ago: confirm that it is you, then try again",
	Words[core.WhyOwnSecondFactor]: "remove your own second factor on your account page",
	Words[core.WhySecretNeeded]:    "is required when the issuer or the client ID changes",
	Words[core.WhyOwnerTrusts]:     "only an owner can trust a provider's e-mail addresses",

	"needs require_mtls to be true":        "only applies if a client certificate is required",
	"is a revocation list: POST it to %s":  "is a revocation list, not a certificate",
	"must have max_uses, max_cost or both": "must limit the quantity, the cost, or both",
	"can't be used: its port":              "has an invalid port",
	Words[core.WhyCapSubject]:              "must name either a license or an API key",
	Words[core.WhyTooManyPatterns]:         "all groups together can have at most %s names with * and single sign-on groups",

	Words[core.WhySeatsDontFit]:    "total seats must be at least the committed seats, and at most those plus the maximum overage",
	Words[core.WhyEndsBeforeStart]: "is before the first day",
	Words[core.WhyOpportunityUsed]: "this opportunity already has a license of this product with other terms: amend it, or use another opportunity ID",
	"there is no white-label host to verify: set one with PATCH /api/v1/settings": "there is no white-label host to verify",
	"there is no such record: GET /api/v1/billing/overage/records lists them":     "there is no such record",
}
