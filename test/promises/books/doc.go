// Package books tests what a vendor and its customers may rely on over years of invoices.
//
//	M3  Seats and their price go together, and a customer can refuse:
//	    1. A change applies whole, from the day that the vendor names or a default day.
//	    2. A new license applies from its first day, at its own price.
//	    3. A customer can refuse what it didn't ask for within 30 days, and owes it only as far as a checkout has needed it.
//	    4. A successor and an add-on inherit the terms that they omit.
//	    5. auto_renew holds what was asked for. Whether a license renews follows from the facts, and the API says so beforehand.
//	M4  A correction names its invoice, and has its tax and parties. Documents add up to what was earned, or the difference is shown.
//	M5  A number or an id is given once, also across restores.
//	M6  Each day that was sold is invoiced once, and refunded once at most. Where the platform can't tell, a draft waits.
//
// In TestBooks a seed gives a history of sales, amendments, refusals, voids, changes of tax and address, departures, backups and
// restores. A real node lives through it, with a clock that jumps. The judges know what was sent, the replies of the public API, and
// what the vendor's billing system has received. For each day of a deal they keep one set of terms that the vendor has stated:
// checkouts must get its seats, and invoices must bill its fee. Where the promises leave a choice, they keep the least and the most
// that the day may cost. A quote must be what the month's costs show afterwards. A history that breaks a promise is shrunk to the
// steps that matter, and printed with its documents.
//
// A seed's deals have one license at a time, whose terms change. Its chains have licenses with fixed terms: add-ons and successors that
// renew, wait for a plan or end early, for a customer who uses all their seats. TestDeal has fixed histories with exact amounts, also for
// other currencies, first prices and customers who return. TestStories plays the ordinary sales of stories.md.
//
// A third of the histories begin in format 5. Until their switch they have no backup, held draft, refused cut or departure from a chain,
// and a chain's flags and renewals are taken from the API. A license that is sold then pays for the last day of a short month separately.
// Nobody leaves during a renewal that an earlier end has brought forward in format 5, which binds only for the term that was agreed before.
//
// A month that would begin on a day that its calendar month lacks begins on the last day. The judges leave these choices to the product:
//
//   - The length of an add-on's renewal, if it has lost the license that it ended with, or has come to end with one or just before one.
//     A monthly one that has renewed stays monthly.
//   - Whether an add-on renews past a successor's last day, if that or the license before it renews. A chain's sums are not judged
//     once such a renewal has both begun and ended unseen.
//   - What an add-on's renewal is said to be while a license ends before it, and which of several reasons is given against a renewal.
//   - Whether a leaver owes a deal's unused renewal in its first 30 days: a clock that jumps makes announcements late.
//   - Which term a line is for, if a license has both ended early and renewed. If its months begin on its own day, only its sum is judged.
//   - Whether an add-on first renews for its own length or to its license's end, if it was sold to end with that and the end has moved.
//   - Whether a term that a deletion had made free is billed anew as a correction.
//   - Renewals of less than four weeks each begin no billing cycle.
//   - Whether the vendor's own line on the draft of a credit may take it beyond its invoice.
//   - What a chain's coming renewal adds to the costs of the running month.
//   - Whether a correction names an invoice or one of its supplements, which have the same tax and parties.
//   - Whether a credit is held if the rest refunds all that is left of its invoice, and whether a replacement keeps a credit by hand that
//     has stood for a dismissed one, or that its lower fees make up for. A replacement may keep the tax rate of a fee that was billed in advance.
//
// Nobody gets a larger plan or another successor once a waiting one has reached its last day. No run that a restore can lose is late.
// No change follows an extension on its day, and no sale the end of a chain's license. Only drafts of fees are dismissed.
// What was dismissed of a month is never refunded, and a rise above it is invoiced.
//
// The judges allow for what a restore can't know. If it loses invoices and also changes that went into them, the sums that are billed
// for the deals and chains of that time are not judged, nor is the holding of credits.
// A correction of a lost invoice need not have its number, and has the tax of a lost one or of the time of supply, unless changes
// were lost too. A void that is repeated keeps its id.
//
//	go test ./test/promises/books                      # a few seeds
//	go test ./test/promises/books -seeds 100           # more
//	go test ./test/promises/books -seed 42 -seeds 1 -only M4 -shrink 5m
package books
