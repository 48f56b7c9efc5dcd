// Package books tests what a vendor and its customers may rely on over years of invoices.
//
//	M3  Seats and their price go together, and a customer can refuse:
//	    1. A change applies whole, from the day that the vendor names or a default day.
//	    2. A new license applies from its first day, at its own price.
//	    3. A customer can refuse what it didn't ask for within 30 days, and owes it only as far as a checkout has needed it.
//	    4. A successor and an add-on inherit the terms that they omit.
//	M4  A correction names its invoice, and has its tax and parties. Documents add up to what was earned, or the difference is shown.
//	M5  A number or an id is given once, also across restores.
//
// In TestBooks a seed gives a history of sales, amendments, refusals, voids, changes of tax and address, departures, backups and
// restores. A real node lives through it, with a clock that jumps. The judges know what was sent, the replies of the public API, and
// what the vendor's billing system has received. For each day of a deal they keep one set of terms that the vendor has stated:
// checkouts must get its seats, and invoices must bill its fee. Where the promises leave a choice, they keep the least and the most
// that the day may cost. A quote must be what the month's costs show afterwards. A history that breaks a promise is shrunk to the
// steps that matter, and printed with its documents.
//
// A seed's deals have one license at a time, one currency and a price. TestDeal has fixed histories with exact amounts, also for
// add-ons, other currencies, first prices, successors and customers who return. TestStories plays the ordinary sales of stories.md.
//
// The judges allow for what a restore can't know. If it loses invoices and also changes that went into them, the sums that are billed
// for the deals of that time are not judged. A correction of a lost invoice need not name it.
// A void that is repeated keeps its id.
//
//	go test ./test/promises/books                      # a few seeds
//	go test ./test/promises/books -seeds 100           # more
//	go test ./test/promises/books -seed 42 -seeds 1 -only M4 -shrink 5m
package books
