# Concurrent calls go together.

calls go together while a request is on its way:
  commit: 200
  heartbeat_ms: 3000
  steps:
    - open: {timeout_ms: 60000, attempt_timeout_ms: 45000} # on a busy machine, too, the held request is sent once
    - fault: {do: hold, times: 1}
    - {checkout: {user: first}, as: first, later: true}
    - saw: {op: checkout, count: 1, batch: false}
    - fault: {do: slow}
    - {checkout: {user: alice}, times: 199, as: a}
    - heal: true
    - fault: {op: heartbeat, do: slow}
    - await: first
    - saw: {op: checkout, count: 200, keys: 200, most_requests: 100}
    - seats: 200
    - saw: {op: heartbeat, at_least: 200, most_requests: 120}
    - return: {lease: a}
    - seats: 1

each call of a batch has its own outcome:
  commit: 30
  steps:
    - open: {}
    - fault: {do: hold, times: 1}
    - {checkout: {user: first}, as: first, later: true}
    - saw: {op: checkout, count: 1}
    - {checkout: {user: alice}, times: 10, as: a, later: true}
    - {checkout: {user: bob, product_id: cam}, times: 10, as: b, later: true}
    - {checkout: {user: carol, count: 1000}, times: 10, as: c, later: true}
    - {await: a, ok: {user: alice}}
    - {await: b, error: {kind: refused, code: product_not_found, status: 404, request_id: …}}
    - {await: c, error: {kind: refused, code: license_unavailable, status: 409}}
    - heal: true
    - await: first
    - seats: 11

a batch that breaks is settled call by call:
  commit: 99
  steps:
    - open: {}
    - fault: {do: hold, times: 1}
    - fault: {op: batch, do: cut, times: 1, after: true}
    - fault: {op: batch, do: reply, times: 1, after: true, status: 200, body: {results: []}}
    - {checkout: {user: first}, as: first, later: true}
    - saw: {op: checkout, count: 1}
    - fault: {do: slow}
    - {checkout: {user: alice}, times: 20}
    - heal: true
    - await: first
    - saw: {op: checkout, at_least: 22, keys: 21}
    - seats: 21

calls can be kept apart:
  commit: 20
  steps:
    - open: {separate: true}
    - fault: {do: hold}
    - {checkout: {user: alice}, times: 5, as: a, later: true}
    - saw: {op: checkout, count: 5, batch: false}
    - heal: true
    - await: a
