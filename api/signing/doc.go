// Package signing signs lease tokens, license packages and heads of audit logs with the cluster's keys.
package signing
