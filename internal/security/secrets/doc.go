// Package secrets generates, verifies and encrypts secrets: API keys and tokens, passwords and
// second factors, the cluster's own secrets, and the keys for encryption at rest.
package secrets
