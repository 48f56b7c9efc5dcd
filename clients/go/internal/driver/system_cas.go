//go:build go1.27

// As the guide tells programs that keep the system's CAs beside those of SSL_CERT_FILE.
//go:debug x509sslcertoverrideplatform=0

package main
