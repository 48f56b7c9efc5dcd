# Waiting for a seat, and taking another product's.

those who wait are served in order, and told their places:
  steps:
    - open: {attempt_timeout_ms: 3000}
    - {checkout: {user: alice, wait_ms: 600000}, as: a, ok: {places: [], shared_count: 0}}
    - {checkout: {user: bob, wait_ms: 600000}, as: b, later: true}
    - waiting: 1
    - {checkout: {user: carol, wait_ms: 600000}, as: c, later: true}
    - saw: {op: checkout, with: {user: bob, ticket_id: ticket-…}}
    - saw: {op: checkout, with: {user: carol, ticket_id: ticket-…}}
    - return: {lease: a}
    - {await: b, ok: {user: bob, places: [1]}}
    - saw: {op: checkout, with: {user: carol}, reply: {place: 1}}
    - return: {lease: b}
    - {await: c, ok: {user: carol, places: [2, 1]}}
    - saw: {op: checkout, with: {user: carol}, keys: 1, batch: false}
    - saw: {op: checkout, with: {ticket_id: null}, body: {wait_seconds: 1}}
    - waiting: 0
    - seats: 1

a wait that is over leaves the queue:
  steps:
    - open: {}
    - {checkout: {user: alice}, as: a}
    - saw: {op: checkout, body: {wait_seconds: null, fallbacks: null, project: null, borrow_seconds: null}}
    - checkout: {user: bob, wait_ms: 3000}
      error: {kind: refused, code: license_unavailable, status: 409, message: …place 1…}
    - saw: {op: leave}
    - waiting: 0
    - return: {lease: a}
    - checkout: {user: carol}

a wait that cannot help is refused at once:
  steps:
    - open: {}
    - checkout: {user: alice, count: 2, wait_ms: 600000}
      error: {kind: refused, code: license_unavailable}
    - saw: {op: checkout, count: 1}

who waits takes no overage unless asked to:
  overage: 1
  steps:
    - open: {}
    - {checkout: {user: alice}, as: a}
    - {checkout: {user: bob, wait_ms: 600000}, as: b, later: true}
    - waiting: 1
    - {checkout: {user: carol, wait_ms: 600000, allow_overage: true}, ok: {type: overage}}
    - seats: 2
    - return: {lease: a}
    - {await: b, ok: {type: commit}}

waiting holds up no other call:
  commit: 3
  heartbeat_ms: 200
  steps:
    - open: {attempt_timeout_ms: 600000}
    - {checkout: {user: alice, count: 3}, as: a}
    - fault: {op: checkout, do: hold}
    - {checkout: {user: bob, wait_ms: 600000}, times: 3, as: b, later: true}
    - saw: {op: checkout, with: {user: bob}, count: 3, keys: 3, batch: false}
    - saw: {op: heartbeat, span_ms: 1500}
    - heal: true
    - waiting: 3
    - return: {lease: a}
    - await: b
    - seats: 3

a wait outlasts an outage, its ticket and the TTL of the lease to come:
  ttl_ms: 5000
  heartbeat_ms: 300
  steps:
    - {app: holder, open: {server_url: "${other}", grace_ms: 3600000}}
    - {app: holder, checkout: {user: alice}, as: a}
    - open: {timeout_ms: 3000, attempt_timeout_ms: 2500}
    - {checkout: {user: bob, wait_ms: 600000}, as: b, later: true}
    - saw: {op: checkout, with: {ticket_id: ticket-…}}
    - fault: {do: cut}
    - saw: {op: checkout, with: {ticket_id: ticket-…}, span_ms: 4000}
    - dequeue: true
    - heal: true
    - saw: {op: checkout, with: {ticket_id: null}, reply: {place: 1}, at_least: 2}
    - {app: holder, return: {lease: a}}
    - await: b
    - saw: {op: heartbeat, at_least: 2}
    - {state: {lease: b}, ok: {lost: false}}
    - saw: {op: checkout, keys: 1}

a node that holds no request is not asked without a pause:
  steps:
    - open: {attempt_timeout_ms: 5000}
    - fault:
        op: checkout
        do: reply
        status: 202
        body:
          {ticket_id: ticket-0199f2c4a1b07c3e8d5a6b7c8d9e0f1a, status: waiting, license_id: lic-1, product_id: cad, user: alice, count: 1,
           place: 7, estimated_wait_seconds: 840, queued_at: "2026-03-02T09:00:00Z", expires_at: "2100-01-01T00:00:00Z"}
    - checkout: {user: alice, wait_ms: 2000}
      error: {kind: refused, code: license_unavailable, message: …place 7…}
    - saw: {op: checkout, most_requests: 30}

the death of the leader loses no place:
  direct: true
  steps:
    - open: {server_url: "${n1}", endpoints: ["${n2.address}", "${n3.address}"]}
    - {checkout: {user: alice}, as: a}
    - {checkout: {user: bob, wait_ms: 600000}, as: b, later: true}
    - waiting: 1
    - {checkout: {user: carol, wait_ms: 600000}, as: c, later: true}
    - waiting: 2
    - kill_leader: true
    - waiting: 2
    - return: {lease: a}
    - {await: b, ok: {user: bob}}
    - waiting: 1
    - return: {lease: b}
    - {await: c, ok: {user: carol}}
    - seats: 1

fallbacks are tried in order:
  licenses: 3
  steps:
    - open: {product_id: cad-0000}
    - checkout: &any {user: alice, fallbacks: [unknown, cad-0002, cad-0001], project: Tür 7}
      ok: {product_id: cad-0000}
    - {checkout: *any, ok: {product_id: cad-0002}}
    - {checkout: *any, ok: {product_id: cad-0001}}
    - {checkout: *any, error: {kind: refused, code: license_unavailable}}
    - saw: {op: checkout, count: 4, body: {product_id: cad-0000, fallbacks: [unknown, cad-0002, cad-0001], project: Tür 7}}

a seat that was waited for is replaced by one of its product, without waiting or overage:
  licenses: 2
  heartbeat_ms: 300
  steps:
    - open: {product_id: cad-0000}
    - checkout: {user: alice}
    - {checkout: {user: bob, product_id: cad-0001}, as: b}
    - {checkout: {user: carol, fallbacks: [cad-0001], project: doors, wait_ms: 600000}, as: c, later: true}
    - waiting: 1
    - return: {lease: b}
    - {await: c, ok: {id: lease-3, product_id: cad-0001}}
    - expire: "${c.id}"
    - {state: {lease: c}, eventually: true, ok: {id: lease-4, lost: false}}
    - saw:
        op: checkout
        with: {user: carol, product_id: cad-0001}
        body: {project: doors, allow_overage: false, wait_seconds: null, ticket_id: null, fallbacks: null}

a change of idleness is sent at once:
  steps:
    - open: {}
    - {checkout: {user: alice}, as: a}
    - idle: {lease: a, idle: true}
    - saw: {op: heartbeat, with: {idle: true}, reply: {lease_id: lease-1}}
    - idle: {lease: a, idle: false}
    - saw: {op: heartbeat, with: {idle: null}}

an idle seat goes to whoever waits:
  heartbeat_ms: 200
  steps:
    - {app: idle, open: {grace_ms: 3600000}}
    - {app: idle, checkout: {user: alice}, as: a}
    - {app: idle, idle: {lease: a, idle: true}}
    - saw: {op: heartbeat, with: {idle: true}, at_least: 3}
    - {app: busy, open: {}}
    - {app: busy, checkout: {user: bob, wait_ms: 600000}}
    - {lost: a, error: {kind: refused, code: lease_released}}
    - seats: 1
