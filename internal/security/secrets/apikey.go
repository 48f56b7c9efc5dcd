package secrets

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"hash/crc32"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The API keys of tenants and of vendors have the forms
//
//	clsk_<tenant>_<random><checksum>
//	clvk_<vendor>_<random><checksum>
//
// random is 22 base62 characters (131 random bits). checksum is the CRC-32 (IEEE) of
// everything before it as 6 base62 digits, so that a mistyped key can be told from an unknown
// one without a lookup. The last underscore ends the id.
const (
	apiKeyPrefix    = "clsk_"
	vendorKeyPrefix = "clvk_"
	apiKeyRandom    = 22
	apiKeyChecksum  = 6
	apiKeySuffix    = apiKeyRandom + apiKeyChecksum
	maxAPIKeyLength = len(vendorKeyPrefix) + core.MaxIDLength + 1 + apiKeySuffix
)

// Base62 is the alphabet of keys and tokens, in order of digit value.
const Base62 = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

// base62Digit is the inverse of Base62; 0xff marks bytes that are not digits.
var base62Digit = func() (table [256]byte) {
	for i := range table {
		table[i] = 0xff
	}
	for i := range len(Base62) {
		table[Base62[i]] = byte(i)
	}
	return table
}()

// ErrAPIKey is returned for strings that are not a tenant's API key.
var ErrAPIKey = errors.New("not an API key: want clsk_<tenant>_<random and checksum>")

// ErrVendorKey is returned for strings that are not a vendor's API key.
var ErrVendorKey = errors.New("not a vendor's API key: want clvk_<vendor>_<random and checksum>")

// NewAPIKey returns a new API key for a tenant, or for a vendor if account is a vendor's
// account.
func NewAPIKey(account core.TenantID) string {
	prefix, id := apiKeyPrefix, string(account)
	if vendor, ok := account.Vendor(); ok {
		prefix, id = vendorKeyPrefix, string(vendor)
	}
	b := make([]byte, 0, len(prefix)+len(id)+1+apiKeySuffix)
	b = append(append(append(b, prefix...), id...), '_')
	b = appendRandom62(b, apiKeyRandom)
	return string(appendChecksum62(b, checksum(string(b))))
}

// Random returns n uniformly distributed base62 characters.
func Random(n int) string { return string(appendRandom62(nil, n)) }

// appendRandom62 appends n uniformly distributed base62 characters.
func appendRandom62(b []byte, n int) []byte {
	var random [64]byte
	for n > 0 {
		_, _ = rand.Read(random[:]) // never fails: crypto/rand would crash the process
		for _, r := range random {
			if r &= 63; r < 62 && n > 0 {
				b = append(b, Base62[r])
				n--
			}
		}
	}
	return b
}

func appendChecksum62(b []byte, sum uint32) []byte {
	var digits [apiKeyChecksum]byte
	for i := apiKeyChecksum - 1; i >= 0; i-- {
		digits[i] = Base62[sum%62]
		sum /= 62
	}
	return append(b, digits[:]...)
}

// checksum is crc32.ChecksumIEEE for strings, without the allocation of a conversion to bytes.
func checksum(s string) uint32 {
	crc := ^uint32(0)
	for i := range len(s) {
		crc = crc32.IEEETable[byte(crc)^s[i]] ^ (crc >> 8)
	}
	return ^crc
}

// ParseAPIKey returns the tenant of a well-formed API key with a valid checksum. It doesn't
// allocate: the id aliases key.
func ParseAPIKey(key string) (core.TenantID, error) {
	if id := core.TenantID(keyID(key, apiKeyPrefix)); id.Validate() == nil {
		return id, nil
	}
	return "", ErrAPIKey
}

// ParseVendorKey returns the vendor of a well-formed API key with a valid checksum. The id
// aliases key.
func ParseVendorKey(key string) (core.VendorID, error) {
	if id := keyID(key, vendorKeyPrefix); core.ValidateID(id) == nil {
		return core.VendorID(id), nil
	}
	return "", ErrVendorKey
}

// keyID returns the id in a key, or "" if the rest of the key is malformed or the checksum wrong.
func keyID(key, prefix string) string {
	if len(key) > maxAPIKeyLength || len(key) <= len(prefix)+1+apiKeySuffix || key[:len(prefix)] != prefix {
		return ""
	}
	cut := len(key) - apiKeySuffix - 1
	if key[cut] != '_' {
		return ""
	}
	random := key[cut+1:]
	for i := range apiKeyRandom {
		if base62Digit[random[i]] == 0xff {
			return ""
		}
	}
	var sum uint64
	for i := apiKeyRandom; i < len(random); i++ {
		digit := base62Digit[random[i]]
		if digit == 0xff {
			return ""
		}
		sum = sum*62 + uint64(digit)
	}
	if sum != uint64(checksum(key[:len(key)-apiKeyChecksum])) {
		return ""
	}
	return key[len(prefix):cut]
}

// AccountOf returns the account that a key belongs to: a tenant or a vendor's account.
func AccountOf(key string) (core.TenantID, error) {
	if vendor, err := ParseVendorKey(key); err == nil {
		return vendor.Account(), nil
	}
	return ParseAPIKey(key)
}

// HashAPIKey returns the HMAC-SHA-256 of key under secret, by which keys are stored and looked
// up. It implements RFC 2104 by hand so that valid keys cost no allocation.
func HashAPIKey(secret []byte, key string) [32]byte {
	var inner [sha256.BlockSize + maxAPIKeyLength]byte
	if len(key) > maxAPIKeyLength || len(secret) > sha256.BlockSize {
		mac := hmac.New(sha256.New, secret)
		mac.Write([]byte(key))
		return [32]byte(mac.Sum(nil))
	}
	var outer [sha256.BlockSize + sha256.Size]byte
	copy(inner[:], secret)
	copy(outer[:], secret)
	for i := range sha256.BlockSize {
		inner[i] ^= 0x36
		outer[i] ^= 0x5c
	}
	n := copy(inner[sha256.BlockSize:], key)
	sum := sha256.Sum256(inner[:sha256.BlockSize+n])
	copy(outer[sha256.BlockSize:], sum[:])
	return sha256.Sum256(outer[:])
}
