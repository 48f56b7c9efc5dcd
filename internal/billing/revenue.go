package billing

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// Revenue is what a vendor's licenses came to in some months, in one currency.
type Revenue struct {
	Currency core.Currency
	Months   []CostTotal // one for each month, oldest first
	// Customers are in the order of their first charges.
	Customers []CustomerRevenue
}

// CustomerRevenue is a customer's part of a Revenue.
type CustomerRevenue struct {
	CostTotal
	Licenses []LicenseRevenue // at least one
}

// LicenseRevenue is a license's part of a CustomerRevenue.
type LicenseRevenue struct {
	CostTotal
	Contract *ContractLine
}

// book adds a commit fee and a cost of overage to each of the totals.
func book(fee, overage int64, totals ...*CostTotal) (err error) {
	for _, t := range totals {
		if t.CommitFee, err = add(t.CommitFee, fee); err != nil {
			return err
		}
		if t.OverageCost, err = add(t.OverageCost, overage); err != nil {
			return err
		}
		if t.Total, err = add(t.CommitFee, t.OverageCost); err != nil {
			return err
		}
	}
	return nil
}

// VendorRevenue sums the commit fees and charges of the months from first to last like
// VendorTotals, by month, customer and license. Currencies are in the order of their first charges.
// Errors: ErrContract, ErrOverflow.
func VendorRevenue(first, last Month, charges []Charge) ([]Revenue, error) {
	sums := make(map[*ContractLine][]OverageSum)
	var contracts []*ContractLine
	for i := range charges {
		c := charges[i].Contract
		if sums[c] == nil {
			contracts = append(contracts, c)
		}
		sums[c] = append(sums[c], charges[i].Sum)
	}
	type account struct {
		customer
		currency core.Currency
	}
	var all []Revenue
	currencies, accounts := map[core.Currency]int{}, map[account]int{}
	for _, c := range contracts {
		if _, known := currencies[c.Currency]; !known {
			currencies[c.Currency] = len(all)
			all = append(all, Revenue{Currency: c.Currency, Months: make([]CostTotal, last-first+1)})
		}
		r, of := &all[currencies[c.Currency]], account{c.customer(), c.Currency}
		if _, known := accounts[of]; !known {
			accounts[of] = len(r.Customers)
			r.Customers = append(r.Customers, CustomerRevenue{})
		}
		if err := r.addLicense(&r.Customers[accounts[of]], first, c, sums[c]); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// addLicense books a license's fees and overage for its customer and the months, which begin with first.
func (r *Revenue) addLicense(customer *CustomerRevenue, first Month, c *ContractLine, sums []OverageSum) error {
	l := LicenseRevenue{Contract: c}
	for i := range r.Months {
		fee, err := CommitFeeTotal(c, (first + Month(i)).Days())
		if err == nil {
			err = book(fee, 0, &r.Months[i], &customer.CostTotal, &l.CostTotal)
		}
		if err != nil {
			return err
		}
	}
	for _, sum := range sums {
		if err := book(0, sum.Minor, &r.Months[sum.Month-first], &customer.CostTotal, &l.CostTotal); err != nil {
			return err
		}
	}
	customer.Licenses = append(customer.Licenses, l)
	return nil
}
