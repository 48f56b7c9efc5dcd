package core

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"regexp"
	"strings"
)

// The ids that a sign-up may use.

// alsoReserved are names that nobody may sign up with, in addition to reservedTenantIDs: they
// could be mistaken for the platform, or for hosts that mail, DNS or certificates trust by
// name.
var alsoReserved = []TenantID{
	"abuse", "account", "accounts", "administrator", "auth", "autoconfig", "autodiscover", "blog", "console",
	"dashboard", "dns", "download", "email", "ftp", "hostmaster", "imap", "info", "invoice", "isatap", "ldap",
	"legal", "license", "licenses", "mta-sts", "mx", "noreply", "oauth", "operator", "packages", "partner",
	"payment", "payments", "pop", "pop3", "portal", "postmaster", "pricing", "privacy", "proxy", "register",
	"security", "server", "shop", "signin", "signup", "sso", "ssl", "sysadmin", "system", "team", "tenant",
	"tenants", "verify", "vpn", "web", "webmail", "webmaster", "welcome", "wpad", "ww", "wwww",
}

// reservedSkeletons maps the skeletons of all reserved names to the names.
var reservedSkeletons = func() map[string]TenantID {
	m := make(map[string]TenantID)
	for id := range reservedTenantIDs {
		m[id.Skeleton()] = id
	}
	for _, id := range alsoReserved {
		m[id.Skeleton()] = id
	}
	return m
}()

// alike maps spellings that look alike to one of them.
var alike = strings.NewReplacer("rn", "m", "vv", "w", "0", "o", "1", "l", "i", "l")

// Skeleton returns what an id looks like at a glance. Ids with the same skeleton are
// confusable (rn and m, vv and w, 0 and o, 1, i and l).
func (id TenantID) Skeleton() string { return alike.Replace(strings.ToLower(string(id))) }

// ErrVendorID is returned for a text that no vendor may sign up with. For a reserved id the
// error says so, and matches ErrVendorID as well.
var ErrVendorID = errors.New("a vendor id to sign up under is 1–50 characters of a–z, 0–9 and inner hyphens, begins with a letter and is no reserved name")

// reservedVendorError is the error for a reserved vendor id.
type reservedVendorError VendorID

func (e reservedVendorError) Error() string { return string(e) + " is reserved" }

// Words implements WordedError.
func (e reservedVendorError) Words() (string, []any) { return reservedIDError(e).Words() }

// Is makes a reservedVendorError match ErrVendorID.
func (e reservedVendorError) Is(target error) bool { return target == ErrVendorID }

// ValidateSignUp returns an error unless a vendor may sign up with id. The rules are those for
// tenants; an operator may assign other ids.
func (id VendorID) ValidateSignUp() error {
	var reserved reservedIDError
	switch err := TenantID(id).ValidateSignUp(); {
	case err == nil:
		return nil
	case errors.As(err, &reserved):
		return reservedVendorError(id)
	}
	return ErrVendorID
}

// ValidateSignUp returns an error unless a tenant may sign up with id: it must be valid, and
// neither be a reserved name nor look like one. The error matches ErrTenantID.
func (id TenantID) ValidateSignUp() error {
	if err := id.Validate(); err != nil {
		return err
	}
	if reservedSkeletons[id.Skeleton()] != "" {
		return reservedIDError(id)
	}
	return nil
}

// A placeholder is the tenant ID of a vendor's customer whose own is not known. Nobody can sign up with one.
var placeholder = regexp.MustCompile(`^new-[0-9a-f]{12}$`)

// Placeholder returns the ID under which licenses wait until a customer accepts the vendor's invitation.
func Placeholder(vendor VendorID, crmAccount string) TenantID {
	sum := sha256.Sum256([]byte(string(vendor) + "\x00" + crmAccount))
	return TenantID("new-" + hex.EncodeToString(sum[:6]))
}

// IsPlaceholder reports whether Placeholder may have made the ID.
func (id TenantID) IsPlaceholder() bool { return placeholder.MatchString(string(id)) }

// countries are the officially assigned codes of ISO 3166-1 alpha-2.
const countries = " AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ" +
	" CA CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO FR" +
	" GA GB GD GE GF GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO JP" +
	" KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT" +
	" MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW" +
	" SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF TG TH TJ TK TL TM TN TO TR TT TV TW TZ" +
	" UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW "

// ValidCountry reports whether code is a country code of ISO 3166-1 alpha-2, in capitals.
func ValidCountry(code string) bool {
	return len(code) == 2 && code[0] != ' ' && code[1] != ' ' && strings.Contains(countries, " "+code+" ")
}
