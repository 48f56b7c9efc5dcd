package directory

import (
	"bytes"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpRewrap replaces a secret by itself, wrapped with another key of --kek-file.
var OpRewrap = Command[Rewrap, Ack]{Op: 91, Since: 2}

// Rewrap names a secret by its wrapped form: the cluster's secrets, the seed of a signing key or the content
// of a file of public certificates. If nothing has that form any more, nothing changes.
//
//msgp:tuple Rewrap
type Rewrap struct {
	Old, New []byte
}

func init() { handle(OpRewrap, (*state).rewrap) }

func (s *state) rewrap(c *Rewrap) *Ack {
	if s.cluster == nil || len(c.Old) == 0 || len(c.New) == 0 {
		return &Ack{Code: core.InvalidField}
	}
	if bytes.Equal(s.cluster.Secrets, c.Old) {
		s.cluster.Secrets = c.New
		s.put([]byte{kindCluster}, s.cluster)
	}
	isOld := func(k SigningKey) bool { return bytes.Equal(k.Seed, c.Old) }
	if at := slices.IndexFunc(s.cluster.SigningKeys, isOld); at >= 0 {
		s.cluster.SigningKeys = slices.Clone(s.cluster.SigningKeys) // an answer may have the old ones
		s.cluster.SigningKeys[at].Seed = c.New
		s.put([]byte{kindCluster}, s.cluster)
	}
	s.certFiles.rewrap(c)
	return &Ack{}
}

// Purge rewrites the machine's files without what has been deleted or replaced.
func (m *Machine) Purge() error {
	m.mu.RLock()
	store := m.store
	m.mu.RUnlock()
	return store.Purge()
}
