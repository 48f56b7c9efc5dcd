# The next start of a program continues the lease that it lost in an outage or a crash.

the next start continues a lapsed lease, once:
  case: Next start
  steps:
    - {app: first, open: {timeout_ms: 4000}}
    - &brief {fault: {op: checkout, do: tamper, body: {issued_at: "2026-01-01T00:00:00Z", expires_at: "2026-01-01T00:00:03Z", heartbeat_seconds: 0.5}}}
    - &down {fault: {do: cut}}
    - {app: first, checkout: {user: alice}, as: a}
    - &lapsed {lost: a, error: {kind: lapsed}}
    - {app: first, end: true}
    - heal: true
    - forget: true
    - {app: next, open: {}}
    - {app: next, checkout: {user: alice}}
    - saw: {op: return, body: {lease_id: "${a.id}", crashed: true}}
    - &a_once {saw: {op: checkout, key: "replaces:${a.id}:0:…", keys: 1, body: {regain: null}}}
    - {app: next, end: true}
    - seats: 0
    - {app: later, open: {}}
    - {app: later, checkout: {user: alice}}
    - &one_continues {saw: {op: checkout, key: "replaces:…", keys: 1}}

the same client continues its lapsed lease, though a checkout fails:
  steps:
    - open: {}
    - *brief
    - *down
    - {checkout: {user: alice}, as: a}
    - *lapsed
    - heal: true
    - fault: &full {op: checkout, do: refuse, times: 1, status: 409, body: {code: license_unavailable}}
    - {checkout: {user: alice}, error: {code: license_unavailable}}
    - {checkout: {user: alice}, as: b}
    - saw: {op: checkout, key: "replaces:${a.id}:0:…", reply: {lease_id: "${b.id}"}}
    - saw: {op: return, body: {lease_id: "${a.id}", crashed: true}}

a lease whose regain is refused is continued, and a released one is not:
  commit: 2
  heartbeat_ms: 300
  steps:
    - open: {}
    - {checkout: {user: alice}, as: a}
    - fault: *full
    - expire: "${a.id}"
    - {lost: a, error: {code: license_unavailable}}
    - {checkout: {user: alice}, as: b}
    - *a_once
    - release: "${b.id}"
    - {lost: b, error: {code: lease_released}}
    - checkout: {user: alice}
    - saw: {op: checkout, key: "replaces:…:0:…", keys: 1}

a start that fails in the outage leaves the lease to be continued:
  case: Next start
  steps:
    - {app: first, open: {}}
    - {app: first, checkout: {user: alice}, as: a}
    - {app: first, kill: true}
    - *down
    - {app: failing, open: {timeout_ms: 1000}}
    - {app: failing, checkout: {user: alice}, error: {message: …}} # an agent may know that nothing was done
    - heal: true
    - forget: true
    - {app: next, open: {}}
    - {app: next, checkout: {user: alice}}
    - *a_once

# The first sweep can't return the leases, so their recovery files stay. It rewrites them without the `=KIND` lines, or
# the second sweep would offer the lease that has been continued once more.
two programs of one user are each continued by one start:
  commit: 4
  steps:
    - {app: first, open: {}}
    - {app: first, checkout: {user: alice}, as: a}
    - {app: second, open: {}}
    - {app: second, checkout: {user: alice}, as: b}
    - {app: first, kill: true}
    - {app: second, kill: true}
    - fault: {op: return, do: cut}
    - {app: early, open: {}}
    - {app: early, checkout: {user: alice}}
    - heal: true
    - {app: late, open: {}}
    - {app: late, checkout: {user: alice}}
    - *a_once
    - &b_once {saw: {op: checkout, key: "replaces:${b.id}:0:…", keys: 1}}
    - seats: 2

starts at the same time continue different leases:
  commit: 2
  steps:
    - {app: first, open: {}}
    - {app: first, checkout: {user: alice}, as: a}
    - {app: first, checkout: {user: alice}, as: b}
    - {app: first, kill: true}
    - fault: {op: checkout, do: hold, times: 1}
    - {app: slow, open: {attempt_timeout_ms: 30000}}
    - {app: slow, checkout: {user: alice}, as: held, later: true}
    - *one_continues
    - {app: quick, open: {}}
    - {app: quick, checkout: {user: alice}}
    - heal: true
    - await: held
    - *a_once
    - *b_once

only the same user and product continue a lease, that of their count first:
  licenses: 2
  commit: 10
  steps:
    - {app: first, open: &two {product_id: cad-0000}}
    - {app: first, checkout: {user: alice}, as: b}
    - {app: first, checkout: {user: alice, count: 2}, as: a}
    - {app: first, checkout: {user: alice}, as: c}
    - {app: first, kill: true}
    - open: *two
    - checkout: {user: bob}
    - checkout: {user: alice, product_id: cad-0001}
    - checkout: {user: alice, idempotency_key: job-1}
    - saw: {op: checkout, key: "replaces:…", count: 0}
    - checkout: {user: alice, count: 2}
    - *a_once
    - {checkout: {user: alice, count: 3}, times: 2}
    - *b_once
    - saw: {op: checkout, key: "replaces:${c.id}:0:…", keys: 1}

a server that can't continue a lease gets an ordinary checkout:
  commit: 3
  steps:
    - {app: first, open: {}}
    - {app: first, checkout: {user: alice}, times: 2}
    - {app: first, kill: true}
    - forget: true
    - open: {}
    - fault: {op: checkout, do: refuse, times: 1, status: 410, body: {code: lease_released}}
    - checkout: {user: alice}
    - fault: {op: checkout, do: refuse, times: 1, status: 400, body: {code: invalid_field}}
    - checkout: {user: alice, wait_ms: 60000}
    - checkout: {user: alice}
    - saw: {op: checkout, keys: 5}
    - saw: {op: checkout, key: "replaces:…", keys: 2}

a checkout that waits continues a lease:
  case: Next start
  steps:
    - {app: first, open: {}}
    - {app: first, checkout: {user: alice}, as: a}
    - {app: first, kill: true}
    - crash: "${a.id}"
    - {app: here, open: {server_url: "${other}"}}
    - {app: here, checkout: {user: bob}}
    - open: {}
    - {checkout: {user: alice, wait_ms: 60000}, as: b, later: true}
    - waiting: 1
    - {app: here, end: true}
    - await: b
    - saw: {op: checkout, key: "replaces:${a.id}:0:…", reply: {lease_id: "${b.id}"}}

one library continues the lease of another:
  except: {java: &apart it locks files differently, typescript: *apart}
  commit: 2
  steps:
    - {app: go, in_go: true, open: {}}
    - {app: go, checkout: {user: Zoë}, as: a}
    - {app: go, kill: true}
    - {app: first, open: {}}
    - {app: first, checkout: {user: Zoë}, as: b}
    - *a_once
    - {app: first, kill: true}
    - {app: sweeping, open: {}}
    - {app: sweeping, checkout: {user: bob}}
    - {app: go again, in_go: true, open: {}}
    - {app: go again, checkout: {user: Zoë}}
    - *b_once

who continues overage gets overage, and leaves the committed seat to its holder:
  case: Next start
  overage: 1
  steps:
    - {app: first, open: {}}
    - {app: first, checkout: {user: bob}}
    - {app: first, checkout: {user: alice}}
    - {app: first, kill: true}
    - forget: true
    - open: {}
    - checkout: {user: alice}
    - checkout: {user: bob}
    - saw: {op: checkout, with: {user: alice}, reply: {type: overage}}
    - saw: {op: checkout, with: {user: bob}, reply: {type: commit}}
