# A grant that never reaches the program is returned as crashed, so that the next checkout is the same use.

an undelivered grant that fails verification is returned as crashed:
  case: Undelivered
  except: {run: it has no root key}
  licenses: 2
  steps:
    - open: {product_id: cad-0000, root_key: "${root}", vendor_id: "${vendor}"}
    - {checkout: {user: alice}, error: {kind: token}}
    - seats: 0
    - {checkout: {user: alice, with: &job [{product_id: cad-0001}], wait_ms: 60000}, error: {kind: token}}
    - seats: 0
    - saw: {op: return, at_least: 2, body: {crashed: true}}

an undelivered grant of a canceled checkout is returned as crashed:
  except:
    go: &cut canceling cuts the request, so the seat expires
    typescript: *cut
    cpp: only a wait can be canceled
    rust-blocking: &blocks only a future can be canceled
    windows: as for Go and C++
  steps:
    - open: {attempt_timeout_ms: 30000}
    - fault: {op: checkout, do: hold}
    - {checkout: {user: alice}, as: a, later: true}
    - saw: {op: checkout}
    - cancel: {lease: a}
    - {await: a, error: {}, except: {python-blocking: &asleep the driver's thread is interrupted when it wakes}}
    - heal: true
    - {await: a, error: {}}
    - saw: &crashed {op: return, body: {crashed: true}}
    - seats: 0
    - {checkout: {user: alice}, as: again}
    - return: {lease: again}
    - saw: {op: return, with: {lease_id: "${again.id}"}, body: {crashed: null}}

an undelivered job of a canceled wait is returned as crashed through an agent:
  except: {go: Checkout hands such a grant to the program, rust-blocking: *blocks, windows: as for Go}
  licenses: 2
  agent: relay
  steps:
    - open: {product_id: cad-0000, attempt_timeout_ms: 30000}
    - fault: {op: checkout, do: hold}
    - {checkout: {user: alice, with: *job, wait_ms: 60000}, as: a, later: true}
    - saw: {op: checkout}
    - cancel: {lease: a}
    - {await: a, error: {}, except: {python-blocking: *asleep, typescript: it waits for the reply}}
    - heal: true
    - {await: a, error: {}}
    - saw: *crashed
    - seats: 0

an undelivered grant of a program that can't start is returned as crashed:
  case: Undelivered
  only: run
  steps:
    - open: {}
    - {checkout: {user: alice, unstartable: true}, error: {}}
    - saw: *crashed
    - seats: 0
