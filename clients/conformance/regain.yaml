# A lease has expired while its program runs.

an expired lease is regained under the name of the one that it replaces:
  case: Expiry
  heartbeat_ms: 300
  steps:
    - open: {}
    - {checkout: {user: alice, ttl_seconds: 120}, as: a}
    - expire: lease-1
    - saw: {op: heartbeat, reply: {lease_id: lease-2}}
    - expire: lease-2
    - saw: {op: heartbeat, reply: {lease_id: lease-3}}
    - saw: {op: checkout, key: "replaces:lease-1:120:…", body: &regains {regain: true, wait_seconds: null}}
    - saw: {op: checkout, key: "replaces:lease-2:120:…", body: *regains}
    - {state: {lease: a}, ok: {lost: false}}
    - end: true
    - seats: 0

overage that is paid for is regained:
  case: Expiry
  overage: 1
  heartbeat_ms: 300
  steps:
    - {app: first, open: {server_url: "${other}"}}
    - {app: first, checkout: {user: bob}}
    - open: {}
    - {checkout: {user: alice}, as: a}
    - expire: "${a.id}"
    - saw: {op: checkout, with: *regains, reply: {lease_id: lease-3, type: overage}}
    - saw: {op: heartbeat, reply: {lease_id: lease-3}}
    - saw: {op: checkout, count: 2}

a seat that somebody else has taken meanwhile is lost:
  case: Expiry
  heartbeat_ms: 300
  steps:
    - open: {grace_ms: 3600000}
    - &away {fault: {op: heartbeat, do: cut}}
    - {checkout: {user: alice}, as: a}
    - expire: "${a.id}"
    - &elsewhere {app: here, open: {server_url: "${other}"}}
    - &taken {app: here, checkout: {user: bob}}
    - heal: true
    - {lost: a, error: {kind: refused, code: license_unavailable}}
    - seats: 1

without a grace period no overage is bought:
  case: Expiry
  overage: 1
  heartbeat_ms: 300
  steps:
    - open: {}
    - *away
    - {checkout: {user: alice}, as: a}
    - expire: "${a.id}"
    - *elsewhere
    - *taken
    - heal: true
    - &declined {lost: a, error: {kind: refused, code: overage_declined}}
    - &first_only {saw: {op: checkout, with: {regain: null}, count: 1}}
    - seats: 1

with a grace period overage is bought, once:
  case: Paid replacement
  except: {run: it waits for a committed seat}
  overage: 2
  heartbeat_ms: 300
  steps:
    - open: {grace_ms: 3600000}
    - *away
    - {checkout: {user: alice}, as: a}
    - expire: "${a.id}"
    - *elsewhere
    - *taken
    - heal: true
    - saw: {op: heartbeat, reply: {lease_id: lease-3}}
    - saw: {op: checkout, key: "replaces:lease-1:300:…", with: {regain: null}, count: 1, reply: {type: overage}}
    # The next replacement is free again.
    - expire: lease-3
    - saw: {op: checkout, key: "replaces:lease-3:300:…", body: *regains, reply: {lease_id: lease-4}}
    - seats: 2

but not for a checkout that declined it:
  overage: 1
  heartbeat_ms: 300
  steps:
    - open: {grace_ms: 3600000}
    - *away
    - {checkout: {user: alice, allow_overage: false}, as: a}
    - expire: "${a.id}"
    - *elsewhere
    - *taken
    - heal: true
    - *declined
    - *first_only

regaining outlasts a rate limit and the server's errors:
  case: Expiry
  heartbeat_ms: 300
  steps:
    - open: {}
    - {checkout: {user: alice}, as: a}
    - fault: {op: checkout, do: refuse, times: 1, status: 429, headers: {Retry-After: "1"}, body: {code: rate_limited, retryable: true}}
    - fault: {op: checkout, do: reply, times: 1, status: 429, body: <h1>Slow down</h1>}
    - fault: {op: checkout, do: reply, times: 1, status: 429, body: {code: TooManyRequests}}
    - fault: {op: checkout, do: refuse, times: 1, status: 500, body: {code: internal}}
    - fault: {op: checkout, do: reply, times: 1, status: 502, body: <h1>Bad gateway</h1>}
    - expire: "${a.id}"
    - saw: {op: heartbeat, reply: {lease_id: lease-2}}
    - saw: {op: checkout, with: *regains, at_least: 6, keys: 1}
    - {state: {lease: a}, ok: {lost: false, refusal: ""}}

a gateway's long Retry-After costs no seat that could be regained:
  ttl_ms: 16000
  heartbeat_ms: 500
  steps:
    - open: {}
    - {checkout: {user: alice}, as: a}
    - fault: &back_later {op: heartbeat, do: reply, times: 1, status: 503, headers: {Retry-After: "300"}, body: <h1>Maintenance</h1>}
    - forget: true
    - saw: {op: heartbeat, at_least: 3}
    - fault: {<<: *back_later, op: checkout}
    - expire: "${a.id}"
    - saw: {op: heartbeat, reply: {lease_id: lease-2}}

a lease that can't be regained lapses:
  ttl_ms: 4000
  heartbeat_ms: 500
  steps:
    - open: {}
    - {checkout: {user: alice}, as: a}
    - fault: {op: checkout, do: refuse, status: 503, body: {code: no_leader, retryable: true}}
    - expire: "${a.id}"
    - {lost: a, error: {kind: lapsed}}
    - saw: {op: checkout, with: *regains, at_least: 2, keys: 1}
