package apitest

import (
	"bytes"
	"sync"
)

// LockedBuffer collects a log.
type LockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *LockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *LockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// Names that clients and proxies rely on.
const (
	SessionCookie    = "cloudlicenses"
	SecureCookie     = "__Host-cloudlicenses"
	ClientCertField  = "Client-Cert"
	ClientChainField = "Client-Cert-Chain"
	PathCAs          = "/api/v1/client-cas"
	PathCRL          = PathCAs + "/crl"
	PathCallback     = "/api/v1/sso/callback"
)

const (
	PathCheckout  = "/api/v1/licenses/checkout"
	PathHeartbeat = "/api/v1/licenses/heartbeat"
	PathReturn    = "/api/v1/licenses/return"
	PathBatch     = "/api/v1/licenses/batch"
)

const PathQueue = "/api/v1/queue"
