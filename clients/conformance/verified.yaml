# With a root key and a vendor, an application runs only on seats that this vendor has sold.

grants and heartbeats of the cluster are verified:
  commit: 40
  heartbeat_ms: 1000 # each of the 24 leases' replies is verified, which is slow in a JVM that has just started
  ttl_ms: 8000
  steps:
    - open: &real {root_key: "${cluster_root}", vendor_id: "${vendor}"}
    - {checkout: {user: Zoë, count: 2, version: "8.1"}, as: a, ok: {count: 2}}
    - {checkout: {user: bob}, times: 20}
    - {checkout: {user: carol, product_id: none, fallbacks: [cad]}, ok: {product_id: cad}}
    - {checkout: {user: dan, product_id: none, fallbacks: ["${a.license_id}"]}, ok: {product_id: cad}}
    - {checkout: {user: erin, idempotency_key: job-1}, as: first}
    - {checkout: {user: erin, idempotency_key: job-1}, ok: {id: "${first.id}", replayed: true}}
    - saw: {op: checkout, body: {vendor_id: "${vendor}", nonce: "…"}}
    - saw: {op: heartbeat, with: {lease_id: "${a.id}"}, span_ms: 8500, body: {nonce: "…"}}
    - saw: {op: jwks.json, count: 0}

a checkout is verified after a wait, and so is a replacement:
  commit: 3
  heartbeat_ms: 300
  steps:
    - open: *real
    - {checkout: {user: alice, count: 3}, as: a}
    - {checkout: {user: bob, wait_ms: 30000}, as: b, later: true}
    - saw: {op: checkout, with: {user: bob}, at_least: 2}
    - return: {lease: a}
    - await: b
    - fault: &expired {op: heartbeat, do: refuse, times: 1, status: 410, body: {code: lease_expired}}
    - saw: {op: heartbeat, with: {lease_id: lease-3}, at_least: 2}
    - fault: {op: checkout, do: tamper, body: {token: null}}
    - fault: *expired
    - {lost: b, error: {kind: token}}
    - saw: {op: return, reply: {lease_id: lease-4}}

the root key needs a vendor, and the vendor is not changed:
  steps:
    - {app: a, open: {root_key: "${cluster_root}"}, error: {kind: config}}
    - {app: b, open: {root_key: "not a key", vendor_id: "${vendor}"}, error: {kind: config}}
    - open: *real
    - {checkout: {user: alice, vendor_id: another}, error: {kind: config}}
    - {app: unverified, open: {vendor_id: another}}
    - {app: unverified, checkout: {user: alice}, error: {kind: refused, code: product_not_found}}
    - saw: {op: checkout, count: 1, body: {nonce: null}}

a mock gives no seat:
  steps:
    - open: *real
    - fault: {op: checkout, do: reply, times: 1, status: 201, body: &grant {lease_id: lease-9, license_id: lic-1, product_id: cad, user: alice, type: commit,
        count: 1, overage_count: 0, issued_at: "2026-01-01T00:00:00Z", expires_at: "2026-01-01T00:05:00Z", heartbeat_seconds: 100}}
    - {checkout: {user: alice}, error: {kind: token}}
    - fault: {op: checkout, do: reply, times: 1, status: 201, body: {<<: *grant, token: e30.e30.e30}}
    - {checkout: {user: alice, wait_ms: 5000}, error: {kind: token}}
    - fault: {op: checkout, do: reply, times: 1, status: 201, body: {<<: *grant, ended_at: "2026-01-01T00:01:00Z", reason: returned}}
    - {checkout: {user: alice}, error: {}} # not even a lease that is lost

a recorded grant gives no seat:
  commit: 2
  steps:
    - open: *real
    - {checkout: {user: alice, idempotency_key: job-1}, as: a}
    - return: {lease: a}
    - fault: {op: checkout, do: repeat}
    - {checkout: {user: alice, idempotency_key: job-1}, error: {kind: token}}

a recorded heartbeat keeps no seat:
  heartbeat_ms: 300
  ttl_ms: 2500
  steps:
    - open: *real
    - {checkout: {user: alice}, as: a}
    - saw: {op: heartbeat, reply: {lease_id: "${a.id}"}}
    - fault: {op: heartbeat, do: repeat}
    - {lost: a, error: {kind: lapsed, message: "…token…"}, silent_ms: [2000, 8500]}

the heartbeats of another lease keep no seat:
  commit: 2
  heartbeat_ms: 300
  ttl_ms: 2500
  steps:
    - {app: go, in_go: true, open: {}}
    - {app: go, checkout: {user: bob}, as: b}
    - open: *real
    - {checkout: {user: alice}, as: a}
    - fault: {op: heartbeat, do: tamper, request: {lease_id: "${b.id}"}, body: {lease_id: "${a.id}"}}
    - {lost: a, error: {kind: lapsed}}

nor do those of another tenant's lease with the same ID:
  commit: 4
  heartbeat_ms: 300
  ttl_ms: 2500
  steps:
    - open: {root_key: "${root}", vendor_id: "${vendor}", separate: true}
    - fault: {op: checkout, do: tamper, forge: {}}
    - fault: {op: heartbeat, do: tamper, forge: {claims: {cnt: 1}}}
    - {checkout: {user: alice, count: 2}, as: a}
    - {lost: a, error: {kind: lapsed}}
    - heal: true
    - fault: {op: checkout, do: tamper, forge: {}}
    - fault: {op: heartbeat, do: tamper, forge: {claims: {prd: viewer}}}
    - {checkout: {user: alice}, as: b}
    - {lost: b, error: {kind: lapsed}}
    - heal: true
    - fault: {op: checkout, do: tamper, forge: {}}
    - fault: {op: heartbeat, do: tamper, forge: {claims: {iss: "http://another.localhost"}}}
    - {checkout: {user: alice}, as: c}
    - {lost: c, error: {kind: lapsed}}

one lease does not answer two checkouts:
  steps:
    - open: *real
    - checkout: {user: alice, idempotency_key: job-1}
    - fault: {op: checkout, do: tamper, key: job-1}
    - fault: {op: return, do: cut}
    - {checkout: {user: alice}, error: {kind: token}}
    - heal: true

another vendor's seat is refused and returned:
  steps:
    - open: {root_key: "${cluster_root}", vendor_id: vector}
    - fault: {op: checkout, do: tamper, request: {vendor_id: null}}
    - {checkout: {user: alice}, error: {kind: token, message: "…vendor…"}}
    - seats: 0

another cluster's seat is refused and returned:
  steps:
    - open: &forged {root_key: "${root}", vendor_id: "${vendor}"}
    - {checkout: {user: alice}, error: {kind: token, message: "…root key…"}}
    - seats: 0

a grant says what was asked for:
  commit: 9
  steps:
    - open: *real
    - fault: {op: checkout, do: tamper, times: 1, request: {count: 1}, body: {count: 4}}
    - {checkout: {user: alice, count: 4}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, body: {count: 4}}
    - {checkout: {user: alice}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, request: {product_id: cad}, body: {product_id: cam}}
    - {checkout: {user: alice, product_id: cam}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, body: {product_id: cam}}
    - {checkout: {user: alice, fallbacks: [cam]}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, request: {version: null}}
    - {checkout: {user: alice, version: "9.0"}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, request: {ttl_seconds: 86400}}
    - {checkout: {user: alice}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, body: {heartbeat_seconds: 86400}}
    - {checkout: {user: alice}, error: {kind: token}}
    - seats: 0
    - {checkout: {user: alice, ttl_seconds: 86400}}

a token counts only as the root has certified it:
  commit: 9
  steps:
    - open: *forged
    - fault: {op: checkout, do: tamper, times: 1, forge: {}}
    - checkout: {user: alice}
    - fault: {op: checkout, do: tamper, times: 1, forge: {claims: {fpr: "sha256:of another"}}}
    - &refused {checkout: {user: alice}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: thief, roots: [thief]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: thief, header: {pub: "${root}"}}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: thief, header: {root: null, crt: []}}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {header: {typ: license-package+jwt}}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {header: {alg: none}}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {claims: {idk: null}}} # as a heartbeat's
    - *refused
    - seats: 1

keys are rotated under a running application, whatever its clock says:
  commit: 9
  heartbeat_ms: 300
  ttl_ms: 4000
  steps:
    - open: *forged
    - fault: {do: tamper, times: 1, forge: {signer: first, claims: {iat: 40000000, exp: 40000000}}}
    - fault: {do: tamper, times: 2, forge: {signer: second}}
    - fault: {do: tamper, forge: {signer: third, roots: [older, root, newer], claims: {iat: -40000000, exp: -40000000}}}
    - {checkout: {user: alice}, as: a}
    - saw: {op: heartbeat, span_ms: 5000}
    - checkout: {user: bob}

an agent grants within its certificates:
  commit: 9
  steps:
    - open: *forged
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{claims: &allotment {brw: true, jti: lease-100}}]}}
    - checkout: {user: alice}
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{claims: {<<: *allotment, cnt: 1}}, {claims: {brw: true, cnt: 2}}]}}
    - checkout: {user: alice, count: 3}
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{claims: {<<: *allotment, cnt: 1}}, {claims: {<<: *allotment, cnt: 1}}]}}
    - {checkout: {user: alice, count: 2}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{claims: {<<: *allotment, prd: cam}}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{claims: {<<: *allotment, vnd: another}}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{claims: {<<: *allotment, exp: -1}}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{claims: {<<: *allotment, agt: "${root}"}}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{signer: thief, roots: [thief], claims: *allotment}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: relay, certificates: [{}]}} # only a borrowed lease lets it grant
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {signer: site, certificates: [{signer: relay, claims: {brw: true, idk: null}, certificates: [{}]}]}}
    - *refused
    - seats: 4

an agent answers the heartbeats of its lease, and of no other:
  heartbeat_ms: 300
  ttl_ms: 4000
  steps:
    - open: *forged
    - fault: {op: checkout, do: tamper, forge: {}}
    - fault: {op: heartbeat, do: tamper, times: 18, forge: {signer: relay, certificates: [{}]}}
    - fault: {op: heartbeat, do: tamper, forge: {signer: relay, certificates: [{claims: {jti: lease-100}}]}}
    - {checkout: {user: alice}, as: a}
    - saw: {op: heartbeat, at_least: 18}
    - {lost: a, error: {kind: lapsed}}

an agent's certificate ends by the time that has passed:
  heartbeat_ms: 300
  ttl_ms: 2500
  steps:
    - open: *forged
    - fault: {op: checkout, do: tamper, forge: {}}
    - fault: {op: heartbeat, do: tamper, forge: {signer: relay, claims: &past {iat: -400, exp: -400}, certificates: [{claims: *past}]}}
    - {checkout: {user: alice}, as: a}
    - {lost: a, error: {kind: lapsed}}

only a site's certificate counts for more than an hour:
  heartbeat_ms: 300
  ttl_ms: 4000
  steps:
    - open: *forged
    - fault: {op: checkout, do: tamper, forge: {}}
    - fault: {op: heartbeat, do: tamper, times: 18, forge: {signer: site, certificates: [{claims: {brw: true, iat: -3700}}]}}
    - fault: {op: heartbeat, do: tamper, forge: {signer: relay, certificates: [{claims: {iat: -3700}}]}}
    - {checkout: {user: alice}, as: a}
    - saw: {op: heartbeat, at_least: 18}
    - {lost: a, error: {kind: lapsed}}

a borrowed lease answers no ordinary checkout:
  borrow_days: 1
  steps:
    - open: *real
    - fault: {op: checkout, do: tamper, request: {borrow_seconds: 60}}
    - {checkout: {user: alice}, error: {kind: token}}

a machine's agent answers alone:
  agent: relay
  heartbeat_ms: 300
  steps: &outage
    - open: *real
    - {checkout: {user: alice, version: "8.1"}, as: a}
    - saw: {op: heartbeat, reply: {lease_id: "${a.id}"}}
    - fault: {at: other, do: cut}
    - saw: {at: other, op: heartbeat, at_least: 4}
    - {state: {lease: a}, eventually: true, alone: true}
    - heal: true
    - return: {lease: a}

a site's agent grants seats of several allotments:
  agent: site
  commit: 3
  borrow_days: 1
  heartbeat_ms: 300
  ttl_ms: 4000
  steps:
    - open: *real
    - {checkout: {user: alice, count: 3, version: "8.1"}, as: a}
    - saw: {op: heartbeat, with: {lease_id: "${a.id}"}, span_ms: 4500}
    - {checkout: {user: bob, wait_ms: 30000}, as: b, later: true}
    - saw: {op: checkout, with: {user: bob}}
    - return: {lease: a}
    - await: b
    - return: {lease: b}
    - {app: of another vendor, open: {root_key: "${cluster_root}", vendor_id: vector}}
    - {app: of another vendor, checkout: {user: carol}, error: {kind: refused, code: license_not_active}}

a machine's agent answers alone behind a site's:
  agent: both
  commit: 3
  borrow_days: 1
  heartbeat_ms: 300
  steps: *outage
