package api

import (
	"net/http"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// shownExplanation is the reply to a problem type's URL.
type shownExplanation struct {
	Code      core.Code `json:"code"`
	Subcode   core.Code `json:"subcode,omitempty"`
	Title     string    `json:"title"`
	Status    int       `json:"status"`
	Retryable bool      `json:"retryable"`
	Meaning   string    `json:"meaning"`
	ToDo      string    `json:"to_do"`
}

// serveProblem handles GET /problems/{id}: it explains a code; browsers get a page.
func (c *call) serveProblem() {
	if c.servePage(c.site, c.portalRequest()) {
		return
	}
	told, p := explain(core.Code(c.pathID))
	if p != nil {
		c.refuse(p)
		return
	}
	c.sendPublic(told)
}

// problem does the same on the admin address.
func (c *adminCall) problem() error {
	if c.servePortal() {
		return nil
	}
	told, p := explain(core.Code(c.r.PathValue("id")))
	if p != nil {
		return p
	}
	c.w.Header().Set("Vary", acceptVaries)
	return c.reply(http.StatusOK, told)
}

func explain(code core.Code) (shownExplanation, *problem) {
	m := &problemTypes[problemTypeOf(code)]
	if m.code != code {
		return shownExplanation{}, &problem{code: core.NotFound, detail: "no problem has this code"}
	}
	code, subcode := code.Public()
	return shownExplanation{code, subcode, m.title, m.status, m.retryable(), m.meaning, m.toDo}, nil
}

// servePlans handles GET /api/v1/plans.
func (c *call) servePlans() { c.sendPublic(showPlans()) }

// sendPublic replies with v as JSON. It must be the same for everyone and only change with a
// new release, since it may be cached.
func (c *call) sendPublic(v any) {
	var err error
	if c.out, err = appendJSON(c.out[:0], v); err != nil {
		c.fail(err)
		return
	}
	h := &c.ctx.Response.Header
	h.Set("Cache-Control", "public, max-age=300")
	h.Set("Vary", acceptVaries)
	c.reply(fasthttp.StatusOK)
}
