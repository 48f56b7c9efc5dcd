# One signature proves a batch as tokens prove its leases.

a signed batch has no tokens but those that are requested:
  packed: true
  commit: 99
  attributes: {edition: pro}
  steps:
    - open: &signed {root_key: "${cluster_root}", vendor_id: "${vendor}", signed_batches: true}
    - {checkout: {user: Zoë, count: 2, version: "8.1", batch: 20}, as: a, ok: {user: Zoë, count: 2, token: "", attributes: {edition: pro}}}
    - {checkout: {user: bob, product_id: none, fallbacks: ["${a.license_id}"], batch: 1}, ok: {product_id: cad}}
    - {checkout: {user: carol, token: true, batch: 2}, as: c}
    - {verify: {token: "${c.token}"}, ok: {lease_id: "${c.id}"}}
    - {checkout: {user: dan, count: 99, batch: 2}, error: {kind: refused, code: license_unavailable}}
    - state: {lease: a, batch: 2}
    - saw: {op: checkout, count: 25, body: {nonce: null}, headers: {Content-Type: application/vnd.msgpack}}
    - saw: {op: heartbeat, count: 2, body: {nonce: null, token: null}}
    - {checkout: {user: erin}, ok: {token: ""}}

a job in a signed batch is proved by its token:
  packed: true
  licenses: 2
  steps:
    - open: *signed
    - {checkout: {user: alice, product_id: cad-0000, with: [{product_id: cad-0001}], batch: 1}, as: a, ok: {token: ""}}
    - state: {lease: a, batch: 1}

without the option, each lease of a batch in MessagePack has its token:
  packed: true
  commit: 4
  steps:
    - open: {<<: *signed, signed_batches: false}
    - checkout: {user: alice, batch: 2}
    - {checkout: {user: bob, batch: 2}, as: b}
    - {verify: {token: "${b.token}"}, ok: {lease_id: "${b.id}"}}
    - saw: {op: checkout, with: {user: bob}, body: {nonce: "…"}, headers: {Content-Type: application/vnd.msgpack}}

a mock of a signed batch gives no seat:
  packed: true
  commit: 9
  steps:
    - {app: without a root key, open: {signed_batches: true}, error: {kind: config}}
    - open: *signed
    - fault: {op: checkout, do: reply, times: 1, status: 200, body: {results: [{status: 201, lease_id: lease-9, product_id: cad, count: 1,
        issued_at: "2026-01-01T00:00:00Z", expires_at: "2026-01-01T00:05:00Z", heartbeat_seconds: 100}]}}
    - {checkout: {user: alice, batch: 1}, error: {kind: token, message: "…no signature…"}}
    - fault: {op: checkout, do: tamper, times: 1, forge: {header: {typ: batch+jwt}}}
    - {checkout: {user: alice, batch: 2}, error: {kind: token, message: "…root key…"}}
    - seats: 0

the signature of a batch counts only as the root has certified it:
  packed: true
  commit: 9
  steps:
    - open: {<<: *signed, root_key: "${root}"}
    - fault: {op: checkout, do: tamper, times: 1, forge: {header: {typ: batch+jwt}}}
    - checkout: {user: alice, batch: 2}
    - &refused {checkout: {user: alice, batch: 2}, error: {kind: token}} # of another cluster
    - fault: {op: checkout, do: tamper, times: 1, forge: {}} # as a lease's token
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {header: {typ: batch+jwt}, claims: {fpr: "sha256:of another"}}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, forge: {header: {typ: batch+jwt}, signer: site, certificates: [{claims: {brw: true}}]}}
    - *refused
    - seats: 2

a recorded batch gives no seat, and keeps none:
  packed: true
  steps:
    - open: *signed
    - {checkout: {user: alice, idempotency_key: job-1, batch: 1}, as: a}
    - state: {lease: a, batch: 1}
    - return: {lease: a}
    - {checkout: {user: alice, idempotency_key: job-1, batch: 1}, error: {message: "…it was returned…"}}
    - fault: {op: checkout, do: repeat}
    - fault: {op: heartbeat, do: repeat}
    - {checkout: {user: alice, idempotency_key: job-1, batch: 1}, error: {kind: token, message: "…another request"}}
    - {state: {lease: a, batch: 1}, error: {kind: token, message: "…another request"}}

a changed request, and swapped or repeated results, give no seat:
  packed: true
  commit: 2
  steps:
    - open: *signed
    - fault: {op: checkout, do: tamper, times: 1, request: {version: null}}
    - {checkout: {user: alice, version: "9.0", batch: 2}, error: {kind: token, message: "…another request"}}
    - fault: {op: checkout, do: tamper, times: 1, results: [1, 0]}
    - {checkout: {user: alice, batch: 2}, error: {kind: token, message: "…not those that were signed"}}
    - fault: {op: checkout, do: tamper, times: 1, results: [0, 1, 1]} # in place of a refusal
    - {checkout: {user: alice, batch: 3}, error: {kind: token, message: "…not those that were signed"}}
    - seats: 0

a batch that lacks a result is not believed, and tokens settle it:
  packed: true
  commit: 9
  steps:
    - open: *signed
    - fault: {op: checkout, do: tamper, times: 1, results: [1]}
    - {checkout: {user: alice, batch: 2}, ok: {id: lease-1, replayed: true}}
    - saw: {op: checkout, count: 4, keys: 2}
    - seats: 2

another vendor's seat in a signed batch is refused:
  packed: true
  commit: 3
  steps:
    - {app: theirs, open: {}}
    - {app: theirs, checkout: {user: bob}, as: b}
    - open: {<<: *signed, vendor_id: vector}
    - {state: {lease_id: "${b.id}", batch: 1}, error: {kind: token, message: "…vendor…"}}
    - fault: {op: checkout, do: tamper, request: {vendor_id: null}}
    - *refused
    - seats: 1

behind an agent, a signed batch goes in JSON with tokens:
  packed: true
  agent: relay
  commit: 4
  steps:
    - open: *signed
    - {checkout: {user: alice, batch: 2}, ok: {token: ""}}
    - checkout: {user: bob, batch: 2}
    - saw: {op: checkout, with: {user: bob}, count: 2, body: {nonce: "…"}, headers: {Content-Type: application/json}}
    - seats: 4

# The only scenario that waits for the cluster's shortest TTL.
a lease of a signed batch is replaced once it has really expired:
  packed: true
  steps:
    - open: {root_key: "${cluster_root}", vendor_id: "${vendor}", signed_batches: true}
    - {checkout: {user: alice, ttl_seconds: 60, batch: 1}, as: a}
    - fault: {op: heartbeat, do: cut}
    - sleep_ms: 55000
    - seats: 0
    - heal: true
    - {state: {lease: a}, eventually: true, ok: {id: lease-2, lost: false}}
