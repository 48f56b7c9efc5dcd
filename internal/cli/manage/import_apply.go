package manage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// importJob carries a plan out. It compares all of it with the server before it changes anything.
type importJob struct {
	*importFlags
	files []importer.File
	plan  *importer.Plan
	today string

	// knownIDs are the ids of the products that exist, by their lower case.
	knownIDs map[string][]string
	changes  []*importChange
	skipped  string // the half for which there are no credentials
	// besides are the products that have imported licenses, and none in the files.
	besides []string
	// unnamed are the products that have rules, of a vendor whose options come without a license file and don't name them.
	unnamed []string
	// edition says that the tenant has a license of one of the lines.
	edition bool
	// licenseIDs has the license of each line that has one of its own; "": it is still to be made.
	licenseIDs map[lineKey]string
	// putAgain sends the rules of a product, by its id, that wait for the ids of new licenses.
	putAgain map[string]func(context.Context) error
	// last are the changes that come after the licenses.
	last []*importChange
}

// importChange is one thing that the files ask for.
type importChange struct {
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Result string `json:"result"`
	Remark string `json:"remark,omitempty"`
	// Difference says how what exists differs from the files; none: it doesn't exist, or is the same.
	Difference []string `json:"difference,omitempty"`

	// doubtful says that the files may be a further order.
	doubtful bool
	// make creates or overwrites it; nil: there is nothing to do, or it can't be overwritten.
	make func(context.Context) error
}

// The results of a change.
const (
	resultPending     = "not made"
	resultCreated     = "created"
	resultUnchanged   = "unchanged"
	resultConflict    = "differs"
	resultKept        = "kept"
	resultOverwritten = "overwritten"
)

// add records a change, with the result that it has until it is made.
func (j *importJob) add(c *importChange, exists bool) {
	switch {
	case len(c.Difference) > 0:
		c.Result = resultConflict
	case exists:
		c.Result, c.make = resultUnchanged, nil
	default:
		c.Result = resultPending
	}
	j.changes = append(j.changes, c)
}

func (j *importJob) run(ctx context.Context) error {
	if !j.ignoreErrors && slices.ContainsFunc(j.plan.Notes, func(n importer.Note) bool { return n.Kind == importer.NotUnderstood }) {
		return errors.New("nothing was changed, since lines were not understood: mend them, or add --ignore-errors")
	}
	if len(j.plan.Products) == 0 && len(j.plan.Groups) == 0 {
		return errors.New("the files have nothing to import")
	}
	if len(j.plan.Daemons) > 1 && len(j.options.Daemons) == 0 {
		return cmdutil.Usagef("the files have features of several vendors (%s): choose with --daemon", strings.Join(j.plan.Daemons, ", "))
	}
	vendor, err := connectVendor(j.caFile)
	if err != nil {
		return err
	}
	tenant, logOut, err := connectTenant(ctx, j.caFile)
	defer logOut()
	switch {
	case err != nil:
		return err
	case vendor == nil && tenant == nil:
		return cmdutil.Usagef("--apply needs a vendor's key in %s, a service account's token in %s, or a tenant's user in %s and %s", vendorKeyEnv, sessionEnv, emailEnv, passwordEnv)
	case vendor == nil:
		j.skipped = "Products and licenses are left to the vendor: " + vendorKeyEnv + " is not set."
	case tenant == nil:
		j.skipped = "Groups and seat rules are left to the tenant: neither " + sessionEnv + " nor " + emailEnv + " is set."
	}
	if err := j.compare(ctx, vendor, tenant); err != nil {
		j.changes = nil
		return err
	}
	if err := j.settleConflicts(); err != nil {
		return err
	}
	return j.make(ctx)
}

// compare finds the changes of both halves; a client is nil without its credentials.
func (j *importJob) compare(ctx context.Context, vendor, tenant *publicAPI) error {
	j.knownIDs, j.licenseIDs = map[string][]string{}, map[lineKey]string{}
	j.putAgain = map[string]func(context.Context) error{}
	if tenant != nil {
		host, err := tenant.LoginWays(ctx)
		if err != nil {
			return err
		}
		if j.tenant = cmp.Or(j.tenant, host.TenantID); j.tenant != host.TenantID || j.tenant == "" {
			return cmdutil.Usagef("%s is not the URL of the tenant %s", tenant.URL, j.tenant)
		}
	}
	if vendor != nil {
		if err := j.compareVendor(ctx, vendor); err != nil {
			return err
		}
	}
	if tenant == nil {
		return nil
	}
	// Rules are made before licenses, so that a run that stops half way leaves no product open to everybody.
	licenses := j.changes
	j.changes = nil
	err := j.compareTenant(ctx, tenant, vendor != nil)
	j.changes = append(j.changes, licenses...)
	for _, c := range j.last {
		j.add(c, false)
	}
	return err
}

func (j *importJob) settleConflicts() error {
	for _, c := range j.changes {
		switch {
		case c.Result != resultConflict:
		case j.onConflict == conflictKeep:
			c.Result, c.make = resultKept, nil
		case j.onConflict == conflictStop && c.doubtful:
			return fmt.Errorf("nothing was changed, since the files may add to the seats of %s or replace them (- exists, + is in the files): "+
				"add --add-on for a further order, --on-conflict overwrite to replace them, or --on-conflict keep to leave them", c.Name)
		case j.onConflict == conflictStop:
			return errors.New("nothing was changed, since what exists differs from the files (- exists, + is in the files): add --on-conflict keep or overwrite")
		case c.make == nil:
			return fmt.Errorf("nothing was changed, since the %s of %s can't be overwritten: %s", c.Kind, c.Name, c.Remark)
		}
	}
	return nil
}

func (j *importJob) make(ctx context.Context) error {
	for _, c := range j.changes {
		if c.make == nil {
			continue
		}
		if err := c.make(ctx); err != nil {
			return fmt.Errorf("%s %s: %w; the same command goes on from here", c.Kind, c.Name, err)
		}
		if c.Result == resultConflict {
			c.Result = resultOverwritten
		} else {
			c.Result = resultCreated
		}
	}
	return nil
}

func (j *importJob) print(out *strings.Builder) {
	t := cmdutil.Table{Header: []string{"KIND", "NAME", "RESULT", "REMARK"}}
	for _, c := range j.changes {
		t.Add(c.Kind, c.Name, c.Result, c.Remark)
	}
	if len(t.Rows) > 0 {
		_ = t.Print(out) // a Builder takes everything
	}
	for _, c := range j.changes {
		if len(c.Difference) > 0 {
			fmt.Fprintf(out, "\n%s %s:\n  %s\n", c.Kind, c.Name, strings.Join(c.Difference, "\n  "))
		}
	}
	if len(j.besides) > 0 {
		fmt.Fprintf(out, "\nThe tenant keeps the imported licenses of products that the files have no seats of: %s.\n", someOf(j.besides, ", "))
	}
	if len(j.unnamed) > 0 {
		fmt.Fprintf(out, "\nProducts that the options don't name keep their rules: %s. To take those away, add the license file.\n", someOf(j.unnamed, ", "))
	}
	if j.skipped != "" && len(j.changes) > 0 {
		out.WriteString("\n" + j.skipped + "\n")
	}
}

// know records a product that exists.
func (j *importJob) know(id string) {
	j.knownIDs[strings.ToLower(id)] = append(j.knownIDs[strings.ToLower(id)], id)
}

// productID returns the id of a planned product, in the case of one that exists: rules for "matlab"
// would do nothing for "MATLAB".
func (j *importJob) productID(planned string) (id string, exists bool) {
	ids := j.knownIDs[strings.ToLower(planned)]
	if len(ids) > 0 && !slices.Contains(ids, planned) {
		return ids[0], true
	}
	return planned, len(ids) > 0
}

func (j *importJob) hasLicenses() bool {
	return slices.ContainsFunc(j.plan.Products, func(p importer.Product) bool { return len(p.Licenses) > 0 })
}

// packageOf returns the package of a pool that is named after it and a component, or "".
func packageOf(pool, component string) string {
	if name, ok := strings.CutSuffix(pool, "."+strings.ToLower(component)); ok {
		return name
	}
	return ""
}

// mergePackages plans again if the tenant has a package's seats in the component's own pool, where earlier releases put
// them. merged is asked about each planned pool of a package, with the id and the planned licenses of its component.
func (j *importJob) mergePackages(merged func(pool *importer.Product, id string, own []importer.License) bool) error {
	byName := map[string]importer.Product{}
	for _, p := range j.plan.Products {
		byName[p.Name] = p
	}
	for _, p := range j.plan.Products {
		if id, _ := j.productID(byName[p.Component].ID); p.Component != "" && merged(&p, id, byName[p.Component].Licenses) {
			j.options.Merged = append(j.options.Merged, core.LowerName(p.Component))
		}
	}
	return j.planAgain(len(j.options.Merged) > 0)
}

func (j *importJob) planAgain(needed bool) error {
	if !needed {
		return nil
	}
	plan, err := importer.Read(j.files, j.options)
	if err == nil {
		*j.plan = *plan
	}
	return err
}
