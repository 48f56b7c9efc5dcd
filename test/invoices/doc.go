// Package invoices tests e-invoices with the validator of the Mustang project, which has the schemas and
// rules of EN 16931, XRechnung and Factur-X, and veraPDF for PDF/A. It needs Java and Maven:
//
//	.ci/stages invoices
//
// With -keep FOLDER, the files and their reports stay there to be looked at.
package invoices
