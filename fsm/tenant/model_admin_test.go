package tenant_test

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// administer is the model's part for everything that is not about a lease.
func (m *model) administer(t *modelTenant, body any) license.Ack {
	switch b := body.(type) {
	case *license.PutLicenses:
		return m.provision(t, b)
	case *license.PutEndpoint:
		t.hook = true
	case *license.Provision:
		return m.revise(t, b)
	case *license.SetRules:
		return m.setRules(t, b)
	case *license.PutSeatRules:
		return m.putSeatRules(t, b.Rules)
	case *license.PutGroup:
		return m.putGroup(t, b)
	case *license.LimitTenant:
		t.perMinute = b.CheckoutsPerMinute
	}
	return license.Ack{}
}

// event is something that an endpoint is told of.
func (m *model) event(t *modelTenant) {
	if t.hook {
		m.sequence++
		m.pending[m.sequence] = 0
	}
}

func entitled(l license.License) bool {
	return core.Entitlement{Total: l.Total, CommitQty: l.CommitQty, MaxOverage: l.MaxOverage}.Valid()
}

// refuseOverlap refuses l if its period overlaps that of a license in force for the same product
// of the vendor, among those that may be in the way.
func (t *modelTenant) refuseOverlap(l license.License, among func(*modelLicense) bool) license.Ack {
	for _, o := range t.licenses {
		if o.VendorID == l.VendorID && o.ProductID == l.ProductID && o.Status != core.LicenseRevoked && among(o) &&
			(o.EndMillis == 0 || l.StartMillis < o.EndMillis) && (l.EndMillis == 0 || o.StartMillis < l.EndMillis) {
			return license.Ack{Code: core.AlreadyExists, LicenseID: o.ID}
		}
	}
	return license.Ack{}
}

func newModelLicense(l license.License) *modelLicense {
	return &modelLicense{License: l, hours: map[uint32]*modelHour{}, peaks: map[string]int64{}, named: map[string]int64{}}
}

func (m *model) provision(t *modelTenant, b *license.PutLicenses) license.Ack {
	var fresh []*modelLicense
	for _, l := range b.Licenses {
		if t.license(l.ID) != nil {
			continue
		}
		if !entitled(l) {
			return license.Ack{Code: core.InvalidEntitlement}
		}
		if refusal := t.refuseOverlap(l, func(*modelLicense) bool { return true }); refusal.Code != core.OK {
			return refusal
		}
		fresh = append(fresh, newModelLicense(l))
	}
	t.licenses = append(t.licenses, fresh...)
	for range fresh {
		m.event(t)
	}
	return license.Ack{}
}
