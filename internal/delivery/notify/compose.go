package notify

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// Errors of Compose.
var (
	// ErrUnknownMail means that a newer version has made the mail; a node with that version can send it.
	ErrUnknownMail = errors.New("this version knows no such mail")
	// ErrPayload doesn't wrap its cause, which may quote the payload.
	ErrPayload = errors.New("a mail's payload can't be read")
)

// letterer is a payload that can be put into words.
type letterer interface {
	Letter(core.Language) (Letter, error)
}

// Compose returns the letter for a mail of the outbox. vendor is the one whose account sends it, if any:
// the weekly mail's payload doesn't say.
func Compose(kind string, payload []byte, vendor core.VendorID, lang core.Language) (Letter, error) {
	into := map[string]letterer{
		mails.KindWelcome: new(tenantWelcome), mails.KindInvite: new(userInvitation), mails.KindReset: new(passwordReset),
		mails.KindAccount: new(accountNotice), mails.KindSignUpInvitation: new(signUpInvitation),
		mails.KindVendorLinked: new(vendorLinked), mails.KindVendorAsks: new(vendorAsks),
		mails.KindProvisioned: new(provisioned), mails.KindPriceRaise: new(priceRaise), mails.KindChange: new(change),
		mails.KindPlanFee:  new(planFee),
		mails.KindEndMoved: new(endMoved),
		mails.KindOverage:  new(overageWarning), mails.KindBudget: new(budgetWarning), mails.KindAlert: new(alertMail),
		mails.KindRestored:    new(restored),
		mails.KindSeatRequest: new(seatRequest), mails.KindSeatAnswer: new(seatRequest), mails.KindSeatFree: new(seatFree),
		mails.KindWeekly: &weekly{VendorID: vendor}, mails.KindOperatorsWeek: new(operatorsWeek),
		mails.KindAttention:      &weekly{VendorID: vendor, atOnce: true},
		mails.KindBillingChanged: new(billingChanged),
		mails.KindServiceChanges: new(serviceChanges),
	}[kind]
	if into == nil {
		return Letter{}, fmt.Errorf("%w: %q", ErrUnknownMail, kind)
	}
	if json.Unmarshal(payload, into) != nil {
		return Letter{}, ErrPayload
	}
	return into.Letter(lang)
}

type operatorsWeek mails.OperatorsWeek[OperatorsWeek]

func (w operatorsWeek) Letter(core.Language) (Letter, error) { return w.Week.Letter() }
