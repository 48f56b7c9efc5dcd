package billing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Caused is overage, including adjustments, with whom it was charged for. Names that are not known are empty.
type Caused struct {
	Person, Project, Department string
	Key                         core.KeyID
	KeyName                     string
	License                     core.LicenseID
	Product, Version            string
	Shared                      bool // charged for several people at once, and so for none of them
	Currency                    core.Currency
	Minor                       int64
}

// RowKind says whose a row of a breakdown is.
type RowKind string

// The kinds of rows.
const (
	RowNamed      RowKind = "named"
	RowOthers     RowKind = "others"     // the named rows for which there is no room
	RowUnassigned RowKind = "unassigned" // checkouts without such a name
	RowShared     RowKind = "shared"     // see Caused.Shared
)

// RowID identifies a row of a breakdown.
type RowID struct {
	Kind     RowKind
	ID       string // of a named row: a key's id, or else the name in lower case
	Currency core.Currency
}

// NamedRow returns the id of the row of a person, key, project or department.
func NamedRow(axis core.CostAxis, name string, currency core.Currency) RowID {
	if axis != core.CostByKey {
		name = core.LowerName(strings.TrimSpace(name))
	}
	return RowID{RowNamed, name, currency}
}

// BreakdownRow is the overage of one person, key, project, department or product in one currency.
type BreakdownRow struct {
	RowID
	Name  string // of a named row; of several spellings the first in the alphabet
	Minor int64
}

func (c *Caused) row(axis core.CostAxis) (RowID, string) {
	var name string
	switch axis {
	case core.CostByPerson:
		name = c.Person
	case core.CostByKey:
		name = string(c.Key)
	case core.CostByProject:
		name = c.Project
	case core.CostByDepartment:
		name = c.Department
	case core.CostByProduct:
		name = c.Product
	case core.CostByVersion:
		name = c.Product + " " + c.Version
	}
	switch name = strings.TrimSpace(name); {
	case c.Shared && !axis.OfProducts():
		return RowID{Kind: RowShared, Currency: c.Currency}, ""
	case name == "":
		return RowID{Kind: RowUnassigned, Currency: c.Currency}, ""
	case axis == core.CostByKey:
		return NamedRow(axis, name, c.Currency), cmp.Or(c.KeyName, name)
	}
	return NamedRow(axis, name, c.Currency), name
}

// SumBy adds up overage along an axis. Error: ErrOverflow.
func SumBy(axis core.CostAxis, all []Caused) (rows map[RowID]BreakdownRow, err error) {
	rows = make(map[RowID]BreakdownRow)
	for i := range all {
		id, name := all[i].row(axis)
		row, known := rows[id]
		if !known || name < row.Name {
			row.RowID, row.Name = id, name
		}
		if row.Minor, err = add(row.Minor, all[i].Minor); err != nil {
			return nil, err
		}
		rows[id] = row
	}
	return rows, nil
}

// Breakdown returns the rows of an axis that are not 0, and the totals that they add up to. Each currency has up
// to most named rows, the largest first, and then the other kinds. Error: ErrOverflow.
func Breakdown(axis core.CostAxis, all []Caused, most int) ([]BreakdownRow, []CurrencyTotal, error) {
	sums, err := SumBy(axis, all)
	if err != nil {
		return nil, nil, err
	}
	var rows []BreakdownRow
	var totals, others tally
	for _, row := range sums {
		if row.Minor != 0 {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, compareBreakdownRows)
	kept, named := rows[:0], make(map[core.Currency]int)
	for _, row := range rows {
		err := totals.add(row.Currency, row.Minor)
		if named[row.Currency]++; row.Kind != RowNamed || named[row.Currency] <= most {
			kept = append(kept, row)
		} else if err == nil {
			err = others.add(row.Currency, row.Minor)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	for _, rest := range others {
		kept = append(kept, BreakdownRow{Kind: RowOthers, Currency: rest.Currency, Minor: rest.Minor})
	}
	slices.SortFunc(kept, compareBreakdownRows)
	return kept, totals, nil
}

// compareBreakdownRows relies on RowNamed being the first kind in the alphabet.
func compareBreakdownRows(a, b BreakdownRow) int {
	return cmp.Or(cmp.Compare(a.Currency, b.Currency), cmp.Compare(a.Kind, b.Kind), cmp.Compare(b.Minor, a.Minor), cmp.Compare(a.ID, b.ID))
}
