//go:build unix

package manage

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWhoMayWriteToADataFolder(t *testing.T) {
	const root, service, ann = 0, 65532, 1000
	for story, c := range map[string]struct {
		folder ownership
		user   int
		want   bool
	}{
		"the owner":                         {ownership{owner: service, writable: true}, service, true},
		"root in its own folder":            {ownership{owner: root, writable: true}, root, true},
		"root in the service's folder":      {ownership{owner: service, writable: true}, root, false},
		"root below the service's folder":   {ownership{owner: service, above: true, writable: true}, root, false},
		"a stranger":                        {ownership{owner: service}, ann, false},
		"a member of the service's group":   {ownership{owner: service, shared: true, writable: true}, ann, false},
		"the service in root's folder":      {ownership{owner: root}, service, false},
		"a volume with fsGroup":             {ownership{owner: root, shared: true, writable: true}, service, true},
		"below another user's open volume":  {ownership{owner: ann, above: true, shared: true, writable: true}, service, true},
		"a file system that maps all users": {ownership{owner: ann, writable: true}, service, true},
	} {
		require.Equal(t, c.want, c.folder.admits(c.user), story)
	}
}

func TestSudoLineHasNoSecrets(t *testing.T) {
	environ := []string{"AWS_SECRET_ACCESS_KEY=secret", "HOME=/root", "AWS_REGION=eu-central-1"}
	require.Equal(t, "sudo -u ann --preserve-env=AWS_REGION,AWS_SECRET_ACCESS_KEY cloudlicenses s3://bucket/a s3://bucket/a:b@c",
		sudoLine("ann", "cloudlicenses", []string{"s3://key:se/cret@bucket/a", "s3://bucket/a:b@c"}, environ))
}
