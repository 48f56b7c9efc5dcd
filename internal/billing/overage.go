package billing

import (
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OverageSum is the sum of a license's overage records for one month, currency and unit price.
// Adjustments are summed separately, since their amounts need not follow from a price. An
// adjustment belongs to the month in which it was booked, so past months never change.
type OverageSum struct {
	License    core.LicenseID
	Month      Month
	Currency   core.Currency
	UnitPrice  int64 // minor units per use
	Uses       int64
	Minor      int64 // minor units
	Adjustment bool
	Of         Month // of adjustments: the month of their charges, if that is an earlier one
}

// ErrRecord means that a record or sum is inconsistent; the text says how.
var ErrRecord = errors.New("overage record contradicts itself")

// Validate returns ErrRecord, core.ErrCurrency, ErrOverflow or nil. For charges
// it requires Uses × UnitPrice = Minor: records that don't add up must not end up in a
// statement.
func (s *OverageSum) Validate() error {
	if _, err := s.Currency.Decimals(); err != nil {
		return fmt.Errorf("license %s: %w", s.License, err)
	}
	return s.addsUp()
}

func (s *OverageSum) addsUp() error {
	if s.Month < firstMonth || s.Month > lastMonth || s.License == "" {
		return fmt.Errorf("%w: license %s: license and month are required", ErrRecord, s.License)
	}
	if s.Adjustment {
		return nil
	}
	if s.Uses < 0 || s.UnitPrice < 0 {
		return fmt.Errorf("%w: license %s: a charge is not negative", ErrRecord, s.License)
	}
	want, err := multiply(s.Uses, s.UnitPrice)
	if err != nil {
		return fmt.Errorf("license %s: %w", s.License, err)
	}
	if want != s.Minor {
		return fmt.Errorf("%w: license %s: %d uses at %d are not %d", ErrRecord, s.License, s.Uses, s.UnitPrice, s.Minor)
	}
	return nil
}

// Charge is an overage sum and the contract it was charged under.
type Charge struct {
	Contract *ContractLine
	Sum      OverageSum
}
