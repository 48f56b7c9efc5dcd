# The life of a lease. Each `case` is a row of docs/reference/lease-life.md.

heartbeats keep a lease past its TTL, though some fail:
  case: Heartbeat
  ttl_ms: 6000
  heartbeat_ms: 500
  steps:
    - open: {}
    - fault: {op: heartbeat, do: cut, times: 1}
    - fault: {op: heartbeat, do: refuse, times: 1, status: 403, body: {code: ip_not_allowed}}
    - checkout: {user: alice}
      as: a
    - saw: {op: heartbeat, span_ms: 7000, most_requests: 40, body: {lease_id: "${a.id}"}}
    - state: {lease: a}
      ok: {lost: false}

a lease that the administrator releases is lost, whatever the grace period:
  case: Release
  heartbeat_ms: 300
  steps:
    - open: {grace_ms: 3600000}
    - checkout: {user: alice}
      as: a
    - release: "${a.id}"
    - lost: a
      error: {kind: refused, code: lease_released}
    - state: {lease: a}
      ok: {lost: true}
    - saw: {op: checkout, count: 1}

a lease lapses after its TTL while the server hangs:
  case: Outage
  ttl_ms: 4000
  heartbeat_ms: 500
  steps:
    - open: {attempt_timeout_ms: 20000}
    - checkout: {user: alice}
      as: a
    - saw: {op: heartbeat, at_least: 2}
    - fault: {do: hang}
    - lost: a
      error: {kind: lapsed}
      silent_ms: [3500, 10000]

a grace period ends:
  ttl_ms: 2000
  heartbeat_ms: 500
  steps:
    - open: {grace_ms: 4000}
    - checkout: {user: alice}
      as: a
    - saw: {op: heartbeat, at_least: 2}
    - fault: {do: cut}
    - lost: a
      error: {kind: lapsed}
      silent_ms: [5500, 12000]

within the grace period the application goes on, and gets a seat again:
  ttl_ms: 2000
  heartbeat_ms: 500
  commit: 9
  steps:
    - {app: first, open: {grace_ms: 3600000}}
    - fault: {op: heartbeat, do: cut}
    - {app: first, checkout: {user: alice, count: 2, token: true}, as: a}
    - saw: {op: heartbeat, span_ms: 2500}
    - expire: "${a.id}"
    - heal: true
    - fault: {op: checkout, do: cut, times: 1, after: true}
    - {app: first, state: {lease: a}, eventually: true, ok: {id: lease-2, lost: false, token: …}}
    - saw: {op: checkout, keys: 2, body: {user: alice, count: 2, token: true}}
    - seats: 2
    # The new lease is the one that a crash leaves.
    - {app: first, kill: true}
    - {app: next, open: {}}
    - {app: next, checkout: {user: alice}}
    - seats: 1

the new seat is the one that is returned:
  heartbeat_ms: 300
  steps:
    - open: {}
    - checkout: {user: alice}
      as: a
    - fault: {op: checkout, do: hold}
    - expire: "${a.id}"
    - saw: {op: checkout, count: 2}
    - {return: {lease: a}, as: returning, later: true}
    - {state: {lease: a}}
    - heal: true
    - await: returning
    - saw: {op: return, with: {lease_id: lease-2}}
    - seats: 0

a new seat whose grant was never heard of is returned:
  heartbeat_ms: 300
  steps:
    - open: {timeout_ms: 4000}
    - checkout: {user: alice}
      as: a
    - fault: {op: checkout, do: cut, after: true}
    - expire: "${a.id}"
    - saw: {op: checkout, at_least: 4}
    - {return: {lease: a}, as: returning, later: true}
    - {state: {lease: a}}
    - heal: true
    - await: returning
    - saw: {op: checkout, keys: 2}
    - saw: {op: return, with: {lease_id: lease-2}}
    - seats: 0

a lease that is returned as crashed is not replaced:
  case: Given back
  heartbeat_ms: 300
  steps:
    - open: {grace_ms: 3600000}
    - {checkout: {user: alice}, as: a}
    - crash: "${a.id}"
    - {lost: a, error: {kind: refused, code: lease_released}}
    - seats: 0

nor is a returned lease that is said to have expired:
  case: Given back
  heartbeat_ms: 300
  steps:
    - open: &verified {root_key: "${cluster_root}", vendor_id: "${vendor}"}
    - fault: {op: heartbeat, do: cut, until: returned}
    - fault: &expired {op: heartbeat, do: refuse, status: 410, body: {code: lease_expired}}
    - {checkout: {user: alice}, as: a}
    - release: "${a.id}"
    - reach: returned
    - {lost: a, error: {kind: refused, code: lease_released}}
    - seats: 0

nor is it bought again:
  heartbeat_ms: 300
  overage: 1
  steps:
    - open: {<<: *verified, grace_ms: 3600000}
    - fault: {op: heartbeat, do: cut, until: returned}
    - fault: *expired
    - {checkout: {user: alice}, as: a}
    - release: "${a.id}"
    - fault: {op: checkout, do: refuse, times: 1, status: 409, body: {code: overage_declined}}
    - reach: returned
    - {lost: a, error: {kind: refused, code: lease_released}}
    - seats: 0

nor is an idle seat that was taken back:
  heartbeat_ms: 200
  steps:
    - {app: idle, open: *verified}
    - {app: idle, checkout: {user: alice}, as: a}
    - {app: idle, idle: {lease: a, idle: true}}
    - saw: {op: heartbeat, with: {idle: true}, at_least: 3}
    - fault: {op: heartbeat, do: cut, until: free}
    - fault: *expired
    - {app: busy, open: {server_url: "${other}"}}
    - {app: busy, checkout: {user: bob, wait_ms: 600000}, as: b}
    - {app: busy, return: {lease: b}}
    - reach: free
    - {lost: a, error: {kind: refused, code: lease_released}}
    - seats: 0

a replacement that is passed off as a new checkout gives no seat:
  heartbeat_ms: 300
  steps:
    - open: *verified
    - {checkout: {user: alice}, as: a}
    - expire: "${a.id}"
    - {lost: a, error: {kind: token}}
    - seats: 0

an unsigned reply doesn't choose the lease that is replaced:
  heartbeat_ms: 300
  steps:
    - open: *verified
    - {checkout: {user: alice}, as: a}
    - fault: {op: checkout, do: reply, times: 1, status: 201, headers: {Idempotency-Replayed: "true"}, body: {lease_id: lease-9, license_id: lic-1, product_id: cad, user: alice, type: commit,
        count: 1, overage_count: 0, issued_at: "2026-01-01T00:00:00Z", expires_at: "2026-01-01T00:05:00Z", heartbeat_seconds: 100, ended_at: "2026-01-01T00:05:00Z", reason: expired}}
    - crash: "${a.id}"
    - {lost: a, error: {kind: refused, code: lease_released}}
    - seats: 0

a grant after an outage has its whole TTL:
  commit: 2
  ttl_ms: 4000
  heartbeat_ms: 500
  steps:
    - open: *verified
    - fault: {op: checkout, do: cut}
    - {checkout: {user: alice}, as: a, later: true}
    - {checkout: {user: bob, wait_ms: 60000}, as: b, later: true}
    - saw: {op: checkout, span_ms: 4500}
    - heal: true
    - await: a
    - await: b
    - saw: {op: heartbeat, reply: {lease_id: "${a.id}"}, at_least: 2}
    - saw: {op: heartbeat, reply: {lease_id: "${b.id}"}, at_least: 2}

no seat comes of a replacement that another tenant answers:
  commit: 2
  heartbeat_ms: 300
  steps:
    - open: {<<: *verified, root_key: "${root}"}
    - fault: {op: checkout, do: tamper, times: 1, forge: {}}
    - fault: {op: checkout, do: tamper, forge: {claims: {iss: "http://another.localhost"}}}
    - fault: *expired
    - {checkout: {user: alice}, as: a}
    - {lost: a, error: {kind: token}}
    - seats: 1

a refusal is shown, and ends the lease after its TTL:
  case: Refusal
  ttl_ms: 4000
  heartbeat_ms: 500
  steps:
    - open: {grace_ms: 3600000}
    - {checkout: {user: alice}, as: a}
    - {state: {lease: a}, ok: {refusal: ""}}
    - fault: {op: heartbeat, do: refuse, times: 1, status: 401, body: {code: key_expired}}
    - fault: {op: heartbeat, do: refuse, status: 403, body: {code: ip_not_allowed}}
    - {lost: a, error: {kind: lapsed}, silent_ms: [3500, 10000]}
    - {state: {lease: a}, ok: {refusal: key_expired}}

a refusal that has passed leaves the grace period:
  ttl_ms: 6000
  heartbeat_ms: 500
  steps:
    - open: {grace_ms: 3600000}
    - {checkout: {user: alice}, as: a}
    - fault: {op: heartbeat, do: refuse, status: 403, body: {code: ip_not_allowed}}
    - {state: {lease: a}, eventually: true, ok: {refusal: ip_not_allowed}}
    - heal: true
    - {state: {lease: a}, eventually: true, ok: {refusal: ""}}
    - fault: {op: heartbeat, do: reply, status: 403, body: "<h1>Log in to the hotel's network</h1>"}
    - saw: {op: heartbeat, span_ms: 9000}
    - {state: {lease: a}, ok: {lost: false, refusal: ""}}

after a long sleep the network has time to return:
  case: Sleep
  ttl_ms: 15000
  heartbeat_ms: 500
  steps:
    - open: {attempt_timeout_ms: 2500}
    - {checkout: {user: alice}, as: a}
    - saw: {op: heartbeat}
    - fault: {do: cut}
    - expire: "${a.id}"
    - sleep_ms: 15500
    - saw: {span_ms: 19500}
    - heal: true
    - saw: {op: heartbeat, reply: {lease_id: lease-2}}
    - {state: {lease: a}, ok: {lost: false}}

a refusal after waking leaves the VPN that time too:
  ttl_ms: 15000
  heartbeat_ms: 500
  steps:
    - open: {grace_ms: 3600000, attempt_timeout_ms: 2000}
    - {checkout: {user: alice}, as: a}
    - saw: {op: heartbeat}
    - fault: {op: heartbeat, do: refuse, status: 403, body: {code: ip_not_allowed}}
    - sleep_ms: 15500
    - saw: {op: heartbeat, span_ms: 18500}
    - heal: true
    - {state: {lease: a}, eventually: true, ok: {lost: false, refusal: ""}}

sleep gives a program no more time awake:
  case: Sleep
  ttl_ms: 3000
  heartbeat_ms: 500
  steps:
    - open: {attempt_timeout_ms: 25000}
    - {checkout: {user: alice}, as: a}
    - fault: {do: cut}
    - sleep_ms: 4000
    - {lost: a, silent_ms: [4000, 16000]}

a lease shows when its license ends:
  case: License end
  heartbeat_ms: 300
  steps:
    - open: {}
    - fault: {do: tamper, until: amended, body: &ends {license_ends_at: "2100-01-01T00:00:00Z", grace_ends_at: "2100-01-08T00:00:00Z"}}
    - fault: {do: tamper, body: &later {license_ends_at: "2100-01-03T00:00:00Z", grace_ends_at: "2100-01-10T00:00:00Z"}}
    - {checkout: {user: alice}, as: a}
    - {state: {lease: a}, ok: *ends}
    - reach: amended
    - {state: {lease: a}, eventually: true, ok: *later}
    - heal: true
    - {state: {lease: a}, eventually: true, ok: {license_ends_at: "", grace_ends_at: ""}, except: {run: it prints warnings only}}

a forked child has no seat, and leaves its parent's alone:
  case: Fork
  except: {go: &unforked it can't fork, java: *unforked, typescript: *unforked, dotnet: *unforked, windows: *unforked, run: *unforked, agent: *unforked}
  commit: 2
  borrow_days: 1
  steps:
    - open: {}
    - borrow: {user: bob, seconds: 3600}
    - {checkout: {user: alice}, as: a}
    - {checkout: {user: bob}, as: b, ok: {borrowed: true}}
    - {fork: {lease: a}, ok: {lost: true}}
    - {fork: {lease: b}, ok: {lost: true}}
    - {state: {lease: a}, ok: {lost: false}}
    - saw: {op: return, count: 0}

a checkout says why it skips a borrowed seat:
  case: Skipped seat
  overage: 1
  borrow_days: 1
  versions: "<9"
  steps:
    - open: {version: "8.0", timeout_ms: 5000}
    - borrow: {user: alice, seconds: 3600}
    - {checkout: {user: bob}, ok: {borrowed: false, borrowed_skipped: "the borrowed seat of cad is not used: it is for the user alice"}}
    - {checkout: {user: alice, count: 2}, error: {kind: refused, message: "…it has too few seats left"}}
    - {checkout: {user: alice, with: [{product_id: cam}]}, error: {kind: refused, message: "…it can't be one of several products"}}
    - {checkout: {user: alice, vendor_id: another}, error: {kind: refused, message: "…it is from the vendor ${vendor}"}}
    - {checkout: {user: alice, version: "12.0"}, error: {kind: refused, code: version_not_allowed, message: "…it is for the versions <9"}}
    - saw: {op: checkout, with: {user: bob}, body: {version: "8.0"}}
    - fault: {do: cut}
    - {checkout: {user: bob}, error: {kind: unfinished, message: "…it is for the user alice"}}
    - {checkout: {user: alice, version: "8.5"}, ok: {borrowed: true, borrowed_skipped: ""}}

a checkout tells of a seat of another server name or machine:
  case: Skipped seat
  commit: 3
  borrow_days: 1
  steps:
    # The names end with the hashes of cam and cad.
    - write: {file: "${state_dir}/cloudlicenses/borrowed/seat-0000000000000000-707a3c64c7c00e52.json", text: unread}
    - {app: before, open: {lease_dir: null}}
    - {app: before, checkout: {user: bob}, ok: {borrowed_skipped: ""}}
    - write: {file: "${state_dir}/cloudlicenses/borrowed/seat-0000000000000000-2afe5e26e9c8cbec.json", text: unread}
    - open: {lease_dir: null}
    - {checkout: {user: alice}, ok: {borrowed: false, borrowed_skipped: "the borrowed seat of cad is not used: it was borrowed under another server name or on another machine"}}
    - borrow: {user: carol, seconds: 3600}
    - {checkout: {user: carol}, ok: {borrowed: true, borrowed_skipped: ""}}

a borrowed seat needs no network, and is lost when it is returned:
  case: Borrowed seat
  borrow_days: 1
  steps:
    - open: {}
    - borrow: {user: "${login}", seconds: 3600}
    - {checkout: {}, as: a, ok: {borrowed: true}}
    - saw: {op: checkout, count: 1}
    - {app: go, in_go: true, open: {}}
    - {app: go, return_borrowed: {}}
    - {lost: a, error: {kind: not_borrowed}}
    - {checkout: {}, ok: {borrowed: false, borrowed_skipped: ""}}
