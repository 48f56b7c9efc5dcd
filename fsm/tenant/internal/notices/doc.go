// Package notices is the part of the tenant machine that holds requested notifications: budgets, watches for a free seat,
// requests for seats, and mails to the contacts of licenses yet to be provisioned. It grants no seats.
package notices
