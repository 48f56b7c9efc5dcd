// Package invoicing gathers what tenants were charged from their groups, and what was agreed from
// the directory; package billing makes costs, statements and invoices of them. It has vendors'
// accounts keep and send the invoices of each month. It must not depend on HTTP.
package invoicing
