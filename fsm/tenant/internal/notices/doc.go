// Package notices is the part of the tenant machine that holds what people have asked to be told: budgets, watches for a free seat,
// requests for seats, and mails to the contacts of licenses that are on their way. It grants nothing.
package notices
