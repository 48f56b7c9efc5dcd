# Several products in one checkout, products that draw on a pool by a weight, and a license's attributes.

a job is all or none, waits, and is returned whole:
  licenses: 2
  commit: 8
  steps:
    - open: {product_id: cad-0000}
    - {checkout: {user: alice, product_id: cad-0001}, as: a, ok: {with: [], attributes: {}, units: 0, pool_product_id: ""}}
    - saw: {op: checkout, body: {with: null}}
    - checkout: {user: bob, with: &cores [{product_id: cad-0001, count: 8, version: "8.1"}]}
      error: {kind: refused, code: license_unavailable, detail: "product cad-0001: …"}
    - seats: 1
    - {checkout: {user: bob, with: *cores, wait_ms: 600000}, as: job, later: true}
    - waiting: 1
    - return: {lease: a}
    - await: job
      ok: {product_id: cad-0000, count: 1, with: [{id: lease-…, license_id: …, product_id: cad-0001, count: 8, overage_count: 0, attributes: {}}]}
    - saw: {op: checkout, with: {user: bob}, body: {with: *cores}}
    - seats: 9
    - return: {lease: job}
    - seats: 0

a product takes units of a pool, and has its license's attributes:
  commit: 30
  borrow_days: 1
  heartbeat_ms: 200
  weights: &weights [{product_id: solver, units: 5}, {product_id: simulink}]
  attributes: &sold {edition: "prö \"x\"", nodes: ""}
  steps:
    - open: {}
    - checkout: {user: alice, product_id: solver, count: 2, token: true, with: [{product_id: simulink}]}
      as: a
      ok: {product_id: solver, count: 2, units: 10, pool_product_id: cad, attributes: *sold,
        with: &simulink [{id: lease-…, license_id: …, product_id: simulink, count: 1, overage_count: 0, attributes: *sold}]}
    - {verify: {token: "${a.token}"}, ok: {attributes: *sold, with: [{lease_id: lease-…, product_id: simulink, count: 1, attributes: *sold}]}}
    - {borrow: {user: bob, product_id: solver, seconds: 3600}, ok: {product_id: solver, count: 1, attributes: *sold}}
    - {checkout: {user: bob, product_id: solver}, ok: {borrowed: true, attributes: *sold}}
    - {checkout: {user: bob, product_id: solver, with: [{product_id: simulink}]}, ok: {borrowed: false, with: *simulink}}
    - seats: 22
    - attributes: {edition: basic}
    - {state: {lease: a}, eventually: true, ok: {attributes: {edition: basic}}}
    - attributes: {}
    - {state: {lease: a}, eventually: true, ok: {attributes: {}, lost: false}}

under a root key, attributes and a job's products are those of the token:
  commit: 99
  heartbeat_ms: 200
  weights: *weights
  attributes: *sold
  steps:
    - open: {root_key: "${cluster_root}", vendor_id: "${vendor}"}
    - fault: {op: heartbeat, do: tamper, body: {attributes: {edition: stolen}}}
    - fault: {op: checkout, do: tamper, times: 1, body: {attributes: {edition: stolen}}}
    - {checkout: {user: alice, product_id: SIMULINK}, ok: {product_id: SIMULINK, attributes: *sold}}
    - checkout: &job {user: alice, product_id: CAD, with: [{product_id: Solver, count: 2, version: "8.1"}]}
      as: a
      ok: {attributes: *sold, with: [{id: lease-…, license_id: …, product_id: Solver, count: 2, overage_count: 0, attributes: *sold}]}
    - attributes: {edition: basic}
    - {state: {lease: a}, eventually: true, ok: {attributes: {edition: basic}}}
    - heal: true
    - fault: {op: checkout, do: tamper, times: 1, request: {with: null}, body: {with: [&part {lease_id: lease-99, license_id: lic-1, product_id: Solver,
        user: alice, type: commit, count: 2, overage_count: 0, issued_at: "2026-01-01T00:00:00Z", expires_at: "2026-01-01T00:05:00Z", heartbeat_seconds: 100}]}}
    - &refused {checkout: *job, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, body: {with: [*part]}} # not the token's lease
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, request: {with: [{product_id: Solver, count: 1, version: "8.1"}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, request: {with: [{product_id: Solver, count: 2}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, request: {with: [{product_id: simulink, count: 2, version: "8.1"}]}}
    - *refused
    - fault: {op: checkout, do: tamper, times: 1, request: {with: [{product_id: simulink}]}}
    - {checkout: {user: alice}, error: {kind: token}}
    - seats: 12

an agent adds neither attributes nor products:
  commit: 99
  weights: *weights
  attributes: *sold
  steps:
    - open: {root_key: "${root}", vendor_id: "${vendor}"}
    - fault: {op: checkout, do: tamper, times: 1, forge: &site {signer: site, certificates: [{claims: {brw: true, jti: lease-100}}]}}
    - {checkout: {user: alice}, ok: {attributes: *sold}}
    - fault: {op: checkout, do: tamper, times: 1, forge: {<<: *site, claims: {atr: {edition: stolen}}}}
    - {checkout: {user: alice}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, forge: {<<: *site, claims: {atr: null}}}
    - {checkout: {user: alice}, error: {kind: token}}
    - fault: {op: checkout, do: tamper, times: 1, forge: *site}
    - *refused
    - seats: 1
