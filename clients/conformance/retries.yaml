# A server that breaks connections, hangs and lies.

broken connections cost one seat:
  commit: 9
  steps:
    - open: {}
    - fault: {do: cut, times: 1}
    - fault: {do: cut, times: 2, after: true}
    - fault: {do: half, times: 1}
    - checkout: {user: alice}
      as: a
      ok: {id: lease-1, replayed: true}
    - saw: {op: checkout, count: 5, keys: 1}
    - seats: 1
    - fault: {op: return, do: cut, times: 1, after: true}
    - return: {lease: a}
    - seats: 0

a connection that closes behind the agent costs one seat:
  only: agent
  commit: 9
  steps:
    - open: {}
    - fault: {op: checkout, do: cut, times: 1}
    - fault: {op: checkout, do: cut, times: 2, after: true}
    - {checkout: {user: alice}, as: a, ok: {id: lease-1}}
    - saw: {op: checkout, count: 4, keys: 1}
    - seats: 1
    - fault: {op: return, do: cut, times: 1}
    - return: {lease: a}
    - seats: 0

a server that hangs is asked again:
  commit: 9
  steps:
    - open: {attempt_timeout_ms: 1500}
    - fault: {do: hang, times: 1, after: true}
    - fault: {do: stall, times: 1}
    - checkout: {user: alice}
      ok: {id: lease-1}
    - saw: {op: checkout, at_least: 3, keys: 1}
    - seats: 1

what is not a grant is never taken for one:
  commit: 9
  steps:
    - open: {timeout_ms: 40000}
    - fault: {do: reply, times: 1, status: 200, body: "<html>Welcome to the guest network</html>"}
    - fault: {do: reply, times: 1, status: 201, body: {}}
    - fault: {do: reply, times: 1, status: 201, body: {lease_id: 7, issued_at: soon, expires_at: [], heartbeat_seconds: many}}
    - fault: {do: reply, times: 1, status: 201, body: {lease_id: x, issued_at: "2030-01-01T00:00:00Z", expires_at: "2030-01-01T00:05:00Z", heartbeat_seconds: 0}}
    - fault: {do: endless, times: 1, after: true}
    - checkout: {user: alice}
      ok: {id: lease-1}
    - saw: {op: checkout, count: 6, keys: 1}

refusals that pass are waited for:
  steps:
    - open: {}
    - fault: {do: refuse, times: 1, status: 503, body: {code: no_leader, retryable: true}}
    - fault: {do: reply, times: 1, status: 502, body: Bad Gateway}
    - fault: {do: refuse, times: 1, status: 429, headers: {Retry-After: "2"}, body: {code: rate_limited, retryable: true}}
    - checkout: {user: alice}
    - saw: {op: checkout, count: 4, keys: 1, span_ms: 2000}

a wait that is longer than the call is left to the caller:
  steps:
    - open: {}
    - fault: {do: refuse, status: 429, headers: {Retry-After: "600"}, body: {code: rate_limited, retryable: true}}
    - checkout: {user: alice}
      error: {kind: refused, code: rate_limited, retryable: true}
    - saw: {count: 1}

a gateway's refusal is passed on, and says nothing of the outcome:
  steps:
    - open: {}
    - fault: {do: reply, status: 403, body: "<h1>Blocked by policy</h1>"}
    - checkout: {user: alice}
      error: {kind: unfinished, unknown: true, message: …Blocked by policy…}
    - saw: {count: 1}

redirects are not followed:
  steps:
    - open: {}
    - fault: {do: reply, status: 307, headers: {Location: "${other}/api/v1/licenses/checkout"}, body: moved}
    - checkout: {user: alice}
      error: {kind: unfinished}
    - saw: {at: other, count: 0}

an unknown outcome can be asked for again:
  commit: 9
  steps:
    - open: {timeout_ms: 5000}
    - fault: {do: cut, after: true}
    - checkout: {user: alice}
      as: first
      error: {kind: unfinished, unknown: true, idempotency_key: …}
    - heal: true
    - checkout: {user: alice, idempotency_key: "${first.idempotency_key}"}
      ok: {id: lease-1, replayed: true}
    - seats: 1

a server that cannot be reached has granted nothing:
  steps:
    - open: {server_url: "${closed}", timeout_ms: 1500}
    - checkout: {user: alice}
      error: {kind: unfinished, unknown: false, message: …}
