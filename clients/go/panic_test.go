package licenseclient

import "testing"

func TestAPanicReturnsAsCrashed(t *testing.T) {
	for name, c := range map[string]struct {
		work func()
		want string
	}{
		"a panic":             {func() { panic("fails") }, `,"crashed":true`},
		"of the runtime":      {func() { _ = *(*int)(nil) }, `,"crashed":true`},
		"not one that passed": {func() { defer func() { _ = recover() }(); panic("fails") }, ``},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			lease := s.lease(annsCAD)
			lease.KeepAlive(t.Context())
			s.script(receipt)
			func() {
				defer func() { _ = recover() }()
				defer func() { _ = lease.Return(t.Context()) }()
				c.work()
			}()
			s.heard(`return {"lease_id":"lease-1"` + c.want + `}`)
		})
	}
}
