package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// jobClients want more than the pools have.
const jobClients = 5

// jobProduct is a product, and the units that each of its seats takes of a pool.
type jobProduct struct {
	id, pool string
	weight   int64
}

var (
	jobProducts = []jobProduct{{"solver", "tokens", 3}, {"mesher", "tokens", 2}, {"hpc", "hpc", 1}}
	// jobPools are enough for the largest job, which takes 2 of each product.
	jobPools = map[string]entitlement{"tokens": {Commit: 10, Overage: 4}, "hpc": {Commit: 3}}
)

// jobPart is one product of a job, as a reply has it.
type jobPart struct {
	Lease   string `json:"lease_id"`
	Product string `json:"product_id"`
	Count   int64  `json:"count"`
	Units   int64  `json:"units"`
	Overage int64  `json:"overage_count"`
}

func (p jobPart) product() jobProduct {
	return jobProducts[slices.IndexFunc(jobProducts, func(of jobProduct) bool { return of.id == p.Product })]
}

// jobTally counts what the jobs got.
type jobTally struct {
	Granted int `json:"granted"`
	Waited  int `json:"waited"`
	Refused int `json:"refused"`
}

// jobWork is clients that check several products out at once, in any order. Each job has a user of its own.
type jobWork struct {
	*contractWork // for its requests
	granted       map[string][]jobPart
	tally         jobTally
}

func newJobWork(ctx context.Context, r *rig, work *workload, vendor *tenant) (*jobWork, error) {
	t, err := r.createTenant(ctx, tenantSpec{"tenant-jobs", entitlement{Commit: 1}, 1})
	if err != nil {
		return nil, err
	}
	for pool, e := range jobPools {
		weights := []map[string]any{}
		for _, p := range jobProducts {
			if p.pool == pool && p.id != pool {
				weights = append(weights, map[string]any{"product_id": p.id, "units": p.weight})
			}
		}
		terms := map[string]any{"total_licenses": e.Commit + e.Overage, "commit_qty": e.Commit, "max_overage": e.Overage, "weights": weights}
		ans, err := r.ask(ctx, sale(vendor, t, "jobs-"+pool, pool, terms, false))
		if err == nil {
			_, err = r.ask(ctx, attempt{tenant: t, method: "GET", path: "/api/v1/licenses/" + soldID(ans) + "?consistency=linearizable"})
		}
		if err != nil {
			return nil, err
		}
	}
	return &jobWork{contractWork: &contractWork{rig: r, work: work, tenant: t}, granted: map[string][]jobPart{}}, nil
}

// start runs the clients until ctx ends and they have returned their last jobs; hard bounds that as well.
func (j *jobWork) start(ctx, hard context.Context, seed uint64) *sync.WaitGroup {
	var wg sync.WaitGroup
	for i := 0; j != nil && i < jobClients; i++ {
		rng := rand.New(rand.NewPCG(seed, uint64(3000+i)))
		wg.Go(func() {
			for ctx.Err() == nil {
				j.run(ctx, hard, rng)
				sleep(ctx, time.Duration(100+rng.IntN(900))*time.Millisecond)
			}
		})
	}
	return &wg
}

// run gets a job, extends it and returns it, by any of its leases.
func (j *jobWork) run(ctx, hard context.Context, rng *rand.Rand) {
	var wanted []map[string]any
	for _, i := range rng.Perm(len(jobProducts))[:2+rng.IntN(2)] {
		wanted = append(wanted, map[string]any{"product_id": jobProducts[i].id, "count": 1 + rng.Int64N(2)})
	}
	user := j.work.newUser()
	body := map[string]any{
		"product_id": wanted[0]["product_id"], "count": wanted[0]["count"], "with": wanted[1:],
		"user": user, "allow_overage": rng.IntN(2) == 0, "ttl_seconds": leaseTTLSeconds,
	}
	if rng.IntN(3) > 0 {
		body["wait_seconds"] = 1
	}
	ans, granted := j.obtain(ctx, hard, rng, attempt{tenant: j.tenant, method: "POST", path: "/api/v1/licenses/checkout", key: user, body: body})
	if !granted {
		return
	}
	var reply struct {
		jobPart
		With []jobPart `json:"with"`
	}
	err := json.Unmarshal(ans.body, &reply)
	parts := append([]jobPart{reply.jobPart}, reply.With...)
	if err != nil || !slices.EqualFunc(parts, wanted, func(p jobPart, w map[string]any) bool { return p.Product == w["product_id"] && p.Count == w["count"] }) {
		j.work.found.add(flawReply, "%s wanted %v, and got %.400s", user, wanted, ans.body)
		return
	}
	j.locked(func() { j.granted[user] = parts; j.tally.Granted++ })
	for _, verb := range []string{"heartbeat", "return"} {
		sleep(ctx, time.Duration(rng.IntN(700))*time.Millisecond)
		lease := parts[rng.IntN(len(parts))].Lease
		ans := j.settle(hard, attempt{tenant: j.tenant, method: "POST", path: "/api/v1/licenses/" + verb, body: map[string]any{"lease_id": lease}})
		if ans.fate == definite && ans.status != http.StatusOK {
			j.work.found.add(flawLost, "%s of %s in the job of %s: %d %s", verb, lease, user, ans.status, ans.code)
		}
	}
}

// obtain repeats a checkout until it is granted or refused. After an attempt with an open outcome it takes no refusal: that attempt
// could get seats later. Once the run is over nobody keeps any, so a job that still waits is blocked by another.
func (j *jobWork) obtain(ctx, hard context.Context, rng *rand.Rand, a attempt) (ans answer, granted bool) {
	open, waited := false, 0
	for running := time.Now(); hard.Err() == nil && time.Since(running) < settleTimeout; sleep(hard, 100*time.Millisecond) {
		if ctx.Err() == nil {
			running = time.Now()
		}
		ans = j.rig.gate.do(rng.IntN(len(j.rig.gate.nodes)), a, attemptTimeout+time.Second) // it may wait for that second
		switch {
		case ans.fate != definite:
			open = open || ans.fate == unknown
		case ans.status == http.StatusCreated:
			j.locked(func() { j.tally.Waited += waited })
			return ans, true
		case ans.status == http.StatusAccepted, ans.code == "ticket_expired":
			waited = 1
		case a.body["wait_seconds"] != nil, !slices.Contains([]string{"license_unavailable", "overage_max_exceeded", "overage_declined"}, ans.code):
			j.work.found.add(flawReply, "the job of %s: %d %.300s", a.key, ans.status, ans.body)
			return ans, false
		case !open:
			j.locked(func() { j.tally.Refused++ })
			return ans, false
		}
	}
	j.work.found.add(flawUnsettled, "the job of %s never got its seats: %d %.300s %v", a.key, ans.status, ans.body, ans.err)
	return ans, false
}

// judgeJobsOf holds a replica against the jobs that were granted, all of which have been returned.
func judgeJobsOf(found *findings, node string, granted map[string][]jobPart, v *replicaView) {
	records := slices.DeleteFunc(slices.Clone(v.audit), func(a mgmt.Audit) bool { return a.LeaseID == nil || a.Result != "success" })
	inUse, done := map[string]int64{}, map[string]int{}
	for len(records) > 0 {
		first := records[0]
		parts := granted[first.User]
		whole := records[:min(len(parts), len(records))]
		lacks := func(p jobPart) bool {
			return !slices.ContainsFunc(whole, func(a mgmt.Audit) bool {
				return a.Action == first.Action && *a.LeaseID == p.Lease && a.Product == p.Product && a.Count == p.Count && a.Units == p.Units
			})
		}
		sign := map[string]int64{"checkout": 1, "return": -1}[first.Action]
		if parts == nil || sign == 0 || slices.ContainsFunc(parts, lacks) {
			found.add(flawDoubled, "jobs on %s: the %s of %s is not one of the whole job that %s was told of: %+v", node, first.Action, *first.LeaseID, first.User, parts)
			return
		}
		for _, p := range parts {
			of := p.product()
			if inUse[of.pool] += sign * p.Count * of.weight; inUse[of.pool] > jobPools[of.pool].Commit+jobPools[of.pool].Overage {
				found.add(flawOver, "jobs on %s: with %s, %d units of %s are in use", node, p.Lease, inUse[of.pool], of.pool)
			}
		}
		done[fmt.Sprint(first.Action, first.User)]++
		records = records[len(whole):]
	}
	charged := map[string]int64{}
	for _, o := range v.overage {
		charged[o.LeaseID] += o.Uses
	}
	for user, parts := range granted {
		if done["checkout"+user] != 1 || done["return"+user] != 1 {
			found.add(flawLost, "jobs on %s: that of %s was granted %d and returned %d times", node, user, done["checkout"+user], done["return"+user])
		}
		for _, p := range parts {
			if charged[p.Lease] != p.Overage {
				found.add(flawCharge, "jobs on %s: %s took %d units of overage and is charged %d", node, p.Lease, p.Overage, charged[p.Lease])
			}
		}
	}
	for _, l := range v.licenses {
		if l.InUse+l.Held+l.Waiting != 0 || len(v.leases) > 0 {
			found.add(flawLost, "jobs on %s: all are returned, and there are %d leases and %+v", node, len(v.leases), l)
		}
	}
}

func (f *faultRun) judgeJobs(ctx context.Context, months []string) {
	j := f.jobs
	f.report.Jobs = &j.tally
	views, err := f.rig.readAll(ctx, j.tenant, months)
	if err != nil {
		f.found.add(flawRecovery, "read %s on every replica: %v", j.tenant.id, err)
		return
	}
	for node, v := range views {
		judgeJobsOf(f.found, node, j.granted, v)
	}
	if f.stormed >= time.Minute && j.tally.Granted == 0 {
		f.found.add(flawNoFault, "the run tested no job: %+v", j.tally)
	}
}
