// Package deal decides changes of contract: from which day they apply, what a license inherits, and what a
// customer can refuse. docs/reference/fees.md has the rules in words.
//
// All of it is a function of licenses, a change and a time. It reads no clock and asks nobody, and the directory only
// stores the result. So a quote is a decision that is not stored, and the rules can change without a new format.
//
//	Generate, End   the vendor sells or revokes a license: sell.go, inherit.go
//	Amend           it changes one (amend.go), which gets a day (schedule.go) and, if it is worse (compare.go), an item (note.go)
//	Accept, Refuse  the customer answers: answer.go. items.go says what is open, and whether it was needed
//	                leave.go says what a leaver refuses, and cut.go what a refused cut credits
//	                What a change means for the product's other licenses: others.go
//	Announce        the customer is told of a renewal: renewal.go. Whether there is one, the directory decides
//	Describe        words any of these as a quote: quote.go
//
// # One license
//
// A license for 2027 has 5 seats for 1,000 a month. On 10 February the vendor amends it to 3 seats for 600. That gives less,
// so it waits for the next billing cycle, and the customer can refuse it:
//
//	Terms         3 for 600
//	Terms.Former  1000 until 03-01
//	Terms.Raise   5 seats, then 3
//	Deal.Kept     5 for 1000
//	Prices        01-01 5 for 1000, 03-01 3 for 600
//	seats-03-01   noted 02-10; Before 5 for 1000
//
// So one scheduled change lives in four places. Former has its day and the fees until then, and Raise the seats for which the plan
// keeps room. Kept has all that is granted until then, and Prices what each day costs. Draft.schedule writes the four together.
//
// On 12 February the vendor makes it 8 seats for 1,600. Added seats apply at once, in place of the scheduled ones. The first
// item is spent, and the new one remembers the change that it replaced:
//
//	Terms         8 for 1600
//	Prices        01-01 5 for 1000, 02-12 8 for 1600
//	seats-02-12   noted 02-12; Before 5 for 1000; Replaced 3 for 600 from 03-01
//
// On 14 February the vendor corrects that to 10 seats for 2,000, from the 12th. This covers the first day of the open item, so the
// two are joined (Draft.joined). The result has the older one's Before and Replaced, and a new deadline. Its Prices say what
// the customer had been told of the 12th and 13th:
//
//	Terms         10 for 2000
//	Prices        01-01 5 for 1000, 02-12 10 for 2000
//	seats-02-12   noted 02-14, first 02-12; Before 5 for 1000; Replaced 3 for 600 from 03-01; Prices 02-12 8 for 1600
//
// On 20 February the customer refuses the item, after a checkout has needed its seats. Draft.takeBack puts Before in force, and
// schedules Replaced again, with an item of its own. The days up to today are owed, each at the price that had been mailed by then:
//
//	Terms         3 for 600
//	Terms.Former  1000 until 03-01
//	Terms.Raise   5 seats, then 3
//	Deal.Kept     5 for 1000
//	Prices        01-01 5 for 1000, 02-12 8 for 1600, 02-14 10 for 2000, 02-21 5 for 1000, 03-01 3 for 600
//	seats-03-01   noted 02-20; Before 5 for 1000
//	seats-02-12   refused 02-20
//
// Had no checkout needed the seats, all of February would cost 1,000.
//
// # Words
//
//	written    of terms: License.Terms, with a scheduled change in them
//	in force   of terms: those that apply today. Before a license begins, today is its first day (Draft.today)
//	scheduled  of a change: it is written, and waits for a future day
//	grant      the terms that can wait: seats, fees, versions and seat terms. Dates never wait
//	worse      of terms: they can cost more or give less
//	item       what a customer can refuse: a license, an amendment, or a renewal, which is stored only once refused or if it is announced late
//	note       to add an item. The customer gets a mail
//	open       of an item: it is not refused, and its Deadline has not come
//	join       to make open items part of a new one that covers their first day. They are then refused as one
//	spent      of an item: later changes have left nothing of it that is worth refusing
//	take back  to give the Fields of a refused item the values of its Before
//	needed     of an item: a checkout has used seats or days that only the item gave
//	bound      the end of the term that a customer owes if it leaves
//	heir       an add-on or successor, which follows the terms that it has inherited from its source
//	delivered  of a license: it has reached its customer, or is about to
//	over       of a license: it is revoked or has expired
//	under way  of an amendment: the tenant's group may still reject it. License.Before is only for that, and is no item's Before
//	Refusal    the error with which a check rejects a request. It is not a customer's refusal of an item
//	offer      a license that waits to be accepted. Only earlier releases made them (format4.go)
//
// Variables have the same names throughout. The first two are licenses, and the others terms:
//
//	was      the license before a change
//	next     the license after it
//	had      what the customer has without the change. An item stores it as Before
//	gets     what it has with the change
//	kept     what is in force after the change, until the day of the scheduled one
//	morning  what was in force when today began. Changes of one day are compared with it, so that a slip can be put right
//	known    what the customer knew was coming: what it had, or the scheduled change that an amendment is merged into
//
// # Invariants
//
//   - A draft never writes to the licenses that it has read, and repeating a decision changes nothing.
//   - At most one change is scheduled.
//   - Until a license is over, today's price is that of the terms in force. Only on the day of a refusal may the refused price be owed.
//   - Of a delivered license's past days, an amendment changes only the commit fee and the seats that it is for.
//   - No two open items have the same Name.
//   - Seats, their fee and their named places are taken back together.
//
// Items stay in stored licenses, so a new rule must also work for those of earlier releases (fieldsOf). ChangeID hashes the names of the
// fields of license.Contract: don't rename them.
package deal
