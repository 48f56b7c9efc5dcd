package license

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Versions are compared as vendors write them: 8.1.0.2153, 8.2.0-SP1 and "2026.1 SP2" come after
// 8.1.0, 8.2.0 and 2026.1, and 8.2.0-rc1 before 8.2.0. MATLAB's releases (R2026b) compare among
// themselves. In format 1 only semantic versions (semver.org) count, for which SP1 is a
// pre-release.

// versionForm is the form in which a version is written.
type versionForm uint8

const (
	semantic versionForm = iota // 1.2.3, 1.2.3-rc1, 1.2
	usual                       // 8.1.0.2153, 8.2.0-SP1, V8.1.0
	release                     // R2026b
)

// Version is a version that can be compared.
type Version struct {
	form  versionForm
	plain *semver.Version // as a semantic version; nil: it is none
	long  *semver.Version // with the numbers after the second as one; nil: it has no such form
}

// VersionRange is a range of versions, such as ">=8.0.0".
type VersionRange struct {
	form  versionForm
	plain *semver.Constraints
	long  *semver.Constraints

	decimal []decimalBound // in place of the others
}

var errVersion = errors.New("not a version")

var (
	numbersForm = regexp.MustCompile(`^[vV]?(\d{1,9})(?:\.(\d{1,9}))?(?:\.(\d{1,18}))?(?:\.(\d{1,6}))?(.*)$`)
	// laterForm is what follows a version's numbers if the whole is later than them.
	laterForm = regexp.MustCompile(`(?i)^[ ._-]*(?:sp|service ?pack|hf|hotfix|update|upd|u|patch|p|build|rev)[ ._-]*(\d{1,3})$`)
	// releaseForm is a release of MATLAB.
	releaseForm = regexp.MustCompile(`^R(\d{4})([a-z])$`)
	// rangeParts matches the versions in a range.
	rangeParts = regexp.MustCompile(`(?i)R\d{4}[a-z]\b|v?\d+(?:\.\d+)*(?:\.[x*])+|v?\d[0-9a-z.+_-]*(?: +(?:sp|service ?pack|hf|hotfix|update|upd|patch|build|rev)[ ._-]*\d+)?`)
)

// long writes a version as a semantic one whose third number holds all numbers after the second.
func long(text string) (string, versionForm, error) {
	if m := releaseForm.FindStringSubmatch(text); m != nil {
		return m[1] + "." + strconv.Itoa(int(m[2][0]-'a')) + ".0", release, nil
	}
	m := numbersForm.FindStringSubmatch(text)
	if m == nil {
		return "", semantic, errVersion
	}
	form := semantic
	number := func(digits string) uint64 {
		n, _ := strconv.ParseUint(digits, 10, 64) // none is 0
		return n
	}
	rest, later := m[5], uint64(0)
	if l := laterForm.FindStringSubmatch(rest); l != nil {
		rest, later, form = "", number(l[1]), usual
	}
	if m[4] != "" {
		form = usual
	}
	return fmt.Sprintf("%d.%d.%d%s", number(m[1]), number(m[2]), min(number(m[3]), 1<<34-1)<<30|number(m[4])<<10|later, rest), form, nil
}

// ParseVersion parses a version. In a format that does not know its form, it is invalid.
func ParseVersion(text string, f fsm.Format) (*Version, error) {
	v := &Version{}
	v.plain, _ = semver.NewVersion(text)
	if text, form, err := long(strings.TrimSpace(text)); err == nil {
		if v.form = form; form == semantic && v.plain == nil {
			v.form = usual
		}
		v.long, _ = semver.NewVersion(text)
	}
	if v.plain == nil && (f < 2 || v.long == nil) {
		return nil, errVersion
	}
	return v, nil
}

// Before reports whether v is earlier than other, or can't be compared with it.
func (v *Version) Before(other *Version, f fsm.Format) bool {
	a, b := v.long, other.long
	if f < 2 || v.form == semantic && other.form == semantic {
		a, b = v.plain, other.plain
	}
	return a == nil || b == nil || (v.form == release) != (other.form == release) || a.LessThan(b)
}

// ParseVersionRange parses a range. In a format that does not know its form, it is invalid.
func ParseVersionRange(text string, f fsm.Format) (*VersionRange, error) {
	if bounds, ok := strings.CutPrefix(text, decimalPrefix); ok && f >= 3 {
		return parseDecimalRange(bounds)
	}
	r := &VersionRange{}
	r.plain, _ = semver.NewConstraint(text)
	var forms [release + 1]int
	rewritten := rangeParts.ReplaceAllStringFunc(text, func(part string) string {
		version, form, err := long(part)
		forms[form]++
		if err != nil || form == semantic && strings.Count(part, ".") < 2 || strings.ContainsAny(part, "xX*") {
			return part // 8.1 means all of 8.1.x
		}
		return version
	})
	switch {
	case forms[release] > 0:
		r.form = release
	case forms[usual] > 0, r.plain == nil:
		r.form = usual
	}
	if r.form != release || forms[semantic]+forms[usual] == 0 {
		r.long, _ = semver.NewConstraint(rewritten)
	}
	if r.plain == nil && (f < 2 || r.long == nil) {
		return nil, errVersion
	}
	return r, nil
}

// Check returns invalid_field for a text that can't be compared with the range, and
// version_not_allowed for a version outside of it.
func (r *VersionRange) Check(version string, f fsm.Format) core.Code {
	if r.decimal != nil {
		return r.checkDecimal(version)
	}
	v, err := ParseVersion(version, f)
	if err != nil {
		return core.InvalidField
	}
	in, of := r.long, v.long
	if f < 2 || r.form == semantic && v.form == semantic {
		in, of = r.plain, v.plain
	}
	switch {
	case v.form == semantic && v.plain != nil && r.plain != nil && r.plain.Check(v.plain): // what was allowed stays allowed
		return core.OK
	case in == nil, of == nil, (v.form == release) != (r.form == release):
		return core.InvalidField
	case !in.Check(of):
		return core.VersionNotAllowed
	}
	return core.OK
}
