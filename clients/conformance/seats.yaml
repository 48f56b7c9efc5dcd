# Checking out and returning, with a server that behaves.

a seat is checked out and returned:
  steps:
    - open: {}
    - checkout: {user: alice@example.com}
      as: a
      ok: {id: lease-1, license_id: lic-…, product_id: cad, user: alice@example.com, type: commit, count: 1, overage_count: 0, replayed: false}
    - seats: 1
    - return: {lease: a}
    - seats: 0
    - return: {lease: a}
    - state: {lease: a}
      ok: {lost: false}
    - saw: {op: checkout, count: 1, keys: 1, batch: false, headers: {Authorization: "Bearer ${key}", Host: "${host}:${front.port}", User-Agent: cloudlicenses-…/…}}

every field of a checkout arrives, and text stays text:
  commit: 2
  overage: 1
  steps:
    - open: {server_url: "${front}/", product_id: another, hostname: MÜLLER-PC}
    - checkout:
        {user: "Zoë \"𝄞\" \\ <李>", product_id: cad, vendor_id: operator, count: 3, version: 8.2.1, ttl_seconds: 600,
         metadata: {run: 4711, note: "two\nlines", tags: [a, true, null], load: 0.5}}
      ok: {user: "Zoë \"𝄞\" \\ <李>", type: overage, count: 3, overage_count: 1}
    - saw:
        op: checkout
        body:
          {user: "Zoë \"𝄞\" \\ <李>", product_id: cad, vendor_id: operator, count: 3, version: 8.2.1, ttl_seconds: 600,
           metadata: {run: 4711, note: "two\nlines", tags: [a, true, null], load: 0.5}}
    - holder: MÜLLER-PC

no seat is free:
  overage: 1
  steps:
    - open: {}
    - checkout: {user: alice}
    - checkout: {user: bob, allow_overage: false}
      error: {kind: refused, code: overage_declined, status: 409, retryable: false, detail: …, request_id: …, message: …}
    - checkout: {user: bob}
      ok: {type: overage}
    - checkout: {user: carol}
      error: {kind: refused, code: overage_max_exceeded}
    - checkout: {user: carol, product_id: cam}
      error: {kind: refused, code: product_not_found, status: 404}
    - saw: {op: checkout, count: 5, keys: 5}

every code has its type:
  steps:
    - open: {}
    - each_code:
        - fault: {do: refuse, times: 1, status: 409, body: {code: "${code}"}}
        - checkout: {user: alice}
          error: {kind: refused, code: "${code}", detail: the proxy says so, request_id: req-of-proxy}
    - fault: {do: refuse, times: 1, status: 409, body: {code: license_unavailable, subcode: seat_limit_reached}}
    - checkout: {user: alice}
      error: {kind: refused, code: seat_limit_reached}
    - fault: {do: refuse, times: 1, status: 409, body: {code: of_a_later_release, new_member: [1]}}
    - checkout: {user: alice}
      error: {kind: refused, code: of_a_later_release, status: 409}

wrong settings are named at once:
  steps:
    - open: {server_url: licenses.example}
      error: {kind: config, message: …}
    - open: {server_url: "${front}/api/v1"}
      error: {kind: config}
    - open: {api_key: "${key}\nX-Other: 1"}
      error: {kind: config}
    - open: {api_key: "${key}\u200b"}
      error: {kind: config, message: …ASCII…}
    - open: {server_url: "${key}"} # no message shows the key
      error: {kind: config}
    - open: {server_url: "https://${key}:port"}
      error: {kind: config}
    - open: {server_url: "${front}/?key=${key}"}
      error: {kind: config}
    - open: {hostname: "a\r\nX-Other: 1"}
      error: {kind: config}
    - open: {api_key: "clsk_${tenant}_0000000000000000000000000000"}
    - checkout: {user: alice}
      error: {kind: refused, code: unauthenticated, status: 401}
    - saw: {count: 1}

the application's fingerprint is sent:
  steps:
    - open: {lib_version: 1.2.3, hostname: ws-042}
    - checkout: {user: alice}
    - saw: {op: checkout, headers: {X-App-Fingerprint: "${fingerprint}", X-App-Binary: "${binary}", X-Lib-Version: 1.2.3, X-Hostname: ws-042}}

a new version of the library keeps the fingerprint:
  steps:
    - {open: {}, fingerprint_of: 0.1.0}
    - checkout: {user: alice}
    - saw: {op: checkout, headers: {X-App-Fingerprint: "${fingerprint}", X-Lib-Version: "${version}"}}

a key of the caller's own gives the same lease again:
  commit: 2
  steps:
    - open: {}
    - checkout: {user: alice, idempotency_key: door-42}
      as: a
    - checkout: {user: alice, idempotency_key: door-42}
      ok: {id: "${a.id}", replayed: true}
    - seats: 1

a lease is returned by its id:
  heartbeat_ms: 200
  commit: 2
  steps:
    - open: {}
    - checkout: {user: alice}
      as: a
    - return_id: {lease_id: "${a.id}"}
    - seats: 0
    # Its heartbeats have stopped, or it would be reported lost while those of another lease go by.
    - checkout: {user: bob}
    - saw: {op: heartbeat, span_ms: 1000}
    - return_id: {lease_id: lease-99}
      error: {kind: refused, code: lease_not_found}

seats are returned when the application ends:
  commit: 3
  steps:
    - open: {}
    - checkout: {user: alice}
      times: 3
    - seats: 3
    - end: true
    - seats: 0

the next start returns what a crash left, and nothing of those that run:
  commit: 3
  steps:
    - {app: running, open: {}}
    - {app: running, checkout: {user: bob}, as: b}
    - {app: crashing, open: {}}
    - {app: crashing, checkout: {user: alice}, times: 2}
    - {app: crashing, kill: true}
    - seats: 3
    - {app: next, open: {}}
    - {app: next, checkout: {user: alice}}
    - seats: 2
    - saw: {op: return, count: 2, body: {crashed: true}}
    - {app: running, return: {lease: b}}
    - seats: 1

what could not be returned at the end is returned at the next start:
  steps:
    - {app: first, open: {timeout_ms: 4000}}
    - {app: first, checkout: {user: alice}}
    - fault: {do: cut}
    - {app: first, end: true}
    - heal: true
    - {app: next, open: {}}
    - {app: next, checkout: {user: alice}}
    - seats: 1
