package tenants

import (
	"cmp"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

type shownNamedUser struct {
	User         string  `json:"user"`
	Since        *string `json:"since"`
	ChangeableAt *string `json:"changeable_at"`
	NoPlace      bool    `json:"no_place,omitempty"`
}

func sendNamedUsers(c *edge.Call, n *license.NamedUsers) {
	placeless := n.Placeless() // in the order of the names
	page := wire.NewPage(n.Users, edge.NameCursor(n.Next), func(u *license.NamedUser) shownNamedUser {
		_, out := slices.BinarySearch(placeless, u.User)
		return shownNamedUser{u.User, wire.TimeText(u.SinceMillis), wire.TimeText(u.SinceMillis + n.ChangeDays*wire.MillisPerDay), out}
	})
	c.Send(fasthttp.StatusOK, struct {
		Max        int64            `json:"max"`
		ChangeDays int64            `json:"change_days"`
		Total      int64            `json:"total"`
		Users      []shownNamedUser `json:"users"`
		Next       *string          `json:"next_cursor"`
	}{n.Max, n.ChangeDays, max(n.Total, int64(len(n.Users))), page.Items, page.Next})
}

// serveNamedUsers handles GET /api/v1/licenses/{id}/named-users. Without limit, cursor and q, it sends all of them.
func serveNamedUsers(c *edge.Call) {
	ask, o, ok := askForNames(c, string(c.PathID))
	if !ok {
		return
	}
	var named *license.NamedUsers
	switch sees, read := seesNames(c, o); {
	case !read:
		return
	case !sees: // only the numbers: a cursor is a name too
		if named, ok = edge.Read(c, license.QueryNamedUsers, &license.ListByName{Name: ask.Name, Limit: 1}, o); ok {
			named.Users, named.Next = nil, ""
		}
	case slices.ContainsFunc([]string{"limit", "cursor", "q"}, c.HTTP.QueryArgs().Has):
		named, ok = edge.Read(c, license.QueryNamedUsers, ask, o)
	default:
		named, ok = readNamedUsers(c, o)
	}
	if ok {
		sendNamedUsers(c, named)
	}
}

// readNamedUsers reads all of them. If it returns false, the refusal has been sent.
func readNamedUsers(c *edge.Call, o edge.ListOptions) (*license.NamedUsers, bool) {
	all, ok := edge.Read(c, license.QueryNamedUsers, &license.ListByName{Name: string(c.PathID)}, o)
	for ok && all.Next != "" {
		var page *license.NamedUsers
		if page, ok = edge.Read(c, license.QueryNamedUsers, &license.ListByName{Name: string(c.PathID), Cursor: all.Next}, o); ok {
			all.Users, all.Next = append(all.Users, page.Users...), page.Next
			all.SetPlaceless(append(all.Placeless(), page.Placeless()...))
		}
	}
	return all, ok
}

// servePutNamedUsers handles PUT /api/v1/licenses/{id}/named-users.
func servePutNamedUsers(c *edge.Call) {
	var in struct {
		Users []string `json:"users"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Users == nil, "users", "is missing")
	users := readUsers(&w, in.Users, "users", core.MaxSize)
	if !c.Valid(w) {
		return
	}
	named, ok := readNamedUsers(c, latest)
	switch {
	case !ok:
	case fitsACommand(c, max(len(users), len(named.Users))):
		named, ok = edge.Do(c, license.OpNamedUsers, &license.PutNamedUsers{By: c.By(), LicenseID: core.LicenseID(c.PathID), Users: users})
	default:
		if ok = replaceNamedUsers(c, named.Users, users); ok {
			named, ok = readNamedUsers(c, latest)
		}
	}
	if ok {
		sendNamedUsers(c, named)
	}
}

func readUsers(w *problem.Fields, sent []string, member string, most int) []string {
	if len(sent) > most {
		w.Check(true, member, "has at most %d", most)
		return nil
	}
	return readNames(w, sent, member, license.TraitUser)
}

// replaceNamedUsers replaces them in steps. Those who were named last leave first: if anybody must stay, the first step is
// refused. The list shrinks before anybody joins: while it is too long, each step would let some go early. If it returns
// false, the refusal has been sent.
func replaceNamedUsers(c *edge.Call, named []license.NamedUser, users []string) bool {
	names := func() (all []string) {
		for _, u := range named {
			all = append(all, u.User)
		}
		return all
	}
	add := without(users, names())
	slices.SortStableFunc(named, func(a, b license.NamedUser) int { return cmp.Compare(b.SinceMillis, a.SinceMillis) })
	remove, ok := without(names(), users), true
	for more := true; ok && more; more = len(add)+len(remove) > 0 {
		step := license.ChangeNamedUsers{By: c.By(), LicenseID: core.LicenseID(c.PathID), Final: int64(len(users))}
		if surplus := min(len(remove)-len(add), core.MaxListChange); surplus > 0 {
			step.Remove, remove = remove[:surplus], remove[surplus:]
		} else {
			step.Add, step.Remove = takeStep(&add), takeStep(&remove)
		}
		_, ok = edge.Do(c, license.OpChangeNamedUsers, &step)
	}
	return ok
}

// serveChangeNamedUsers handles PATCH /api/v1/licenses/{id}/named-users.
func serveChangeNamedUsers(c *edge.Call) {
	var in struct {
		Add    []string `json:"add"`
		Remove []string `json:"remove"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	add, remove := readUsers(&w, in.Add, "add", core.MaxListChange), readUsers(&w, in.Remove, "remove", core.MaxListChange)
	if checkApart(&w, add, remove); !c.Valid(w) {
		return
	}
	if _, ok := edge.Do(c, license.OpChangeNamedUsers, &license.ChangeNamedUsers{By: c.By(), LicenseID: core.LicenseID(c.PathID), Add: add, Remove: remove}); ok {
		c.Done()
	}
}
