// Package problem has the API's refusals (RFC 9457): their codes, their words in each language, and the checks
// of a body's members that lead to them.
package problem
