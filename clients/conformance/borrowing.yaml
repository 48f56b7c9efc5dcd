# Taking a seat along, and proving it without a network.

a borrowed seat outlasts its application, and is proved offline:
  commit: 3
  borrow_days: 7
  steps:
    - {app: first, open: {}}
    - {app: first, borrowed: {}, error: {kind: not_borrowed}}
    - {app: first, borrow: {user: Zoë, count: 2, seconds: 3600}, as: a, ok: {product_id: cad, user: Zoë, count: 2}, remaining_seconds: [3500, 3601]}
    - {app: first, end: true}
    - fault: {do: cut}
    - {app: offline, open: {}}
    - {app: offline, borrowed: {}, ok: {id: "${a.id}", product_id: cad, user: Zoë, count: 2}, remaining_seconds: [3400, 3601]}
    - {app: offline, borrowed: {product_id: cam}, error: {kind: not_borrowed}}
    - {app: offline, kill: true}
    - saw: {op: jwks.json, count: 1}
    - heal: true
    - {app: next, open: {}}
    - {app: next, checkout: {user: bob}}
    - {app: next, borrowed: {}, ok: {id: "${a.id}"}}
    - saw: {op: return, count: 0}
    - saw: {op: heartbeat, with: {lease_id: "${a.id}"}, count: 0}
    - seats: 3

a borrowed seat is extended, and returned early:
  commit: 2
  borrow_days: 1
  steps:
    - open: {}
    - {extend: {seconds: 3600}, error: {kind: not_borrowed}}
    - fault: {op: checkout, do: cut, times: 1, after: true}
    - {borrow: {user: alice, seconds: 3600}, as: a}
    - {extend: {seconds: 7200}, ok: {id: "${a.id}"}, remaining_seconds: [7100, 7201]}
    - {borrow: {user: alice, seconds: 10800}, ok: {id: "${a.id}"}, remaining_seconds: [10700, 10801]}
    - {extend: {seconds: 172800}, error: {kind: refused, code: borrow_not_allowed}}
    - seats: 1
    - {app: another, open: {}}
    - {app: another, borrowed: {}, ok: {id: "${a.id}"}, remaining_seconds: [10600, 10801]}
    - {app: another, return_borrowed: {}}
    - seats: 0
    - {borrowed: {}, error: {kind: not_borrowed}}
    - {return_borrowed: {}, error: {kind: not_borrowed}}

a return that failed ends the proof, and can be tried again:
  borrow_days: 1
  steps:
    - open: {}
    - borrow: {user: alice, seconds: 3600}
    - fault: {do: cut}
    - {app: offline, open: {timeout_ms: 500}}
    - {app: offline, return_borrowed: {}, error: {kind: unfinished}}
    - {borrowed: {}, error: {kind: not_borrowed}}
    - seats: 1
    - heal: true
    - return_borrowed: {}
    - seats: 0

another installation cannot use a borrowed seat, but return it:
  borrow_days: 1
  steps:
    - {app: old, open: {lib_version: 1.0.0}}
    - {app: old, borrow: {user: alice, seconds: 3600}}
    - {app: new, open: {lib_version: 2.0.0}}
    - {app: new, borrowed: {}, error: {kind: not_borrowed}}
    - {app: new, return_borrowed: {}}
    - seats: 0

a seat that cannot be proved is not kept:
  borrow_days: 1
  steps:
    - open: {}
    - fault: {op: jwks.json, do: reply, status: 200, body: {keys: [{kty: OKP, crv: Ed25519, kid: k1, use: sig, x: "${public_key}"}]}}
    - {borrow: {user: alice, seconds: 3600}, error: {kind: token}}
    - {borrowed: {}, error: {kind: not_borrowed}}
    - seats: 0

borrowing needs the vendor's leave:
  steps:
    - open: {}
    - {borrow: {user: alice, seconds: 3600}, error: {kind: refused, code: borrow_not_allowed, status: 409}}
    - {borrowed: {}, error: {kind: not_borrowed}}
    - seats: 0

a seat whose grant was never heard of is found again:
  borrow_days: 1
  steps:
    - {app: first, open: {timeout_ms: 2000}}
    - fault: {op: checkout, do: cut, after: true}
    - {app: first, borrow: {user: alice, seconds: 3600}, error: {kind: unfinished, unknown: true}}
    - {app: first, kill: true}
    - heal: true
    - seats: 1
    - open: {}
    - {borrowed: {}, error: {kind: not_borrowed}}
    - fault: {op: checkout, do: refuse, times: 1, status: 403, body: {code: ip_not_allowed}} # says nothing of the seat
    - {return_borrowed: {}, error: {kind: refused, code: ip_not_allowed}}
    - {borrow: {user: alice, seconds: 3600}, ok: {id: lease-2}}
    - seats: 1

a borrowed seat is not forgotten because another API key does not know it:
  commit: 2
  borrow_days: 1
  steps:
    - open: {}
    - {borrow: {user: alice, seconds: 3600}, as: a}
    - fault: {op: heartbeat, do: refuse, status: 404, body: {code: lease_not_found}}
    - fault: {op: return, do: refuse, status: 404, body: {code: lease_not_found}}
    - {extend: {seconds: 7200}, error: {kind: refused, code: lease_not_found}}
    - {borrow: {user: alice, seconds: 7200}, error: {kind: refused, code: lease_not_found}}
    - {borrowed: {}, ok: {id: "${a.id}"}}
    - {return_borrowed: {}, error: {kind: refused, code: lease_not_found}}
    - heal: true
    - return_borrowed: {}
    - seats: 0
