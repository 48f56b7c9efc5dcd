# Connections and addresses that fail without a word.

a connection that has fallen silent is not used again:
  case: Silent connection
  tls: true
  http2: true
  heartbeat_ms: 500
  steps:
    - {open: {attempt_timeout_ms: 4000}, env: &ca {SSL_CERT_FILE: "${ca_file}"}}
    - {checkout: {user: alice}, as: a}
    - &beats {saw: {op: heartbeat, reply: {lease_id: lease-1}, at_least: 2}}
    - silence: true
    - *beats
    - &few {at_most: {unanswered: 2}}
    - silence: true
    - {return: {lease: a}, except: {run: its program's end returns the seat}}
    - end: true
    - seats: 0

nor is a tunnel through a proxy:
  case: Silent connection
  company: true
  tls: true
  http2: true
  heartbeat_ms: 500
  steps:
    - company: {open: true}
    - {open: {attempt_timeout_ms: 4000}, env: {HTTPS_PROXY: "http://${company}", SSL_CERT_FILE: "${company.ca}"}}
    - checkout: {user: alice}
    - *beats
    - silence: true
    - *beats
    - *few

nor are the idle connections that were dropped with it:
  tls: true
  commit: 9
  steps:
    - {open: {separate: true, attempt_timeout_ms: 5000}, env: *ca}
    - fault: {do: slow, times: 8}
    - {checkout: {user: alice}, times: 8}
    - silence: true
    - checkout: {user: bob}
    - *few

one slow reply costs other calls nothing, and makes few connections:
  tls: true
  http2: true
  commit: 10
  heartbeat_ms: 500
  steps:
    - {open: {attempt_timeout_ms: 4000}, env: *ca}
    - {checkout: {user: alice}, times: 10, as: a}
    - {checkout: {user: bob, wait_ms: 600000}, times: 10, as: b, later: true}
    - waiting: 10
    - saw: {op: checkout, with: {user: bob}, at_least: 30} # each has its connection by then
    - forget: true
    - fault: {op: heartbeat, do: hang, times: 1}
    - saw: {op: heartbeat, span_ms: 6000}
    - at_most: {connections: 5}
    - waiting: 10
    - return: {lease: a}
    - await: b
    - seats: 10

every address of the server's name is tried:
  case: Dead address
  named: true
  tls: true
  heartbeat_ms: 500
  steps:
    - name: &mostly_dead [down, dropping, frozen, up]
    - {open: {}, env: *ca}
    - checkout: {user: alice}
    - *beats

also without TLS:
  named: true
  steps:
    - name: *mostly_dead
    - open: {}
    - checkout: {user: alice}

and of the proxy's:
  case: Dead address
  company: true
  tls: true
  steps:
    - company: {open: true}
    - name: *mostly_dead
    - {open: {}, env: {HTTPS_PROXY: "http://${company.name}", SSL_CERT_FILE: "${company.ca}"}}
    - checkout: {user: alice}

a name is looked up again when its address fails:
  case: Dead address
  named: true
  tls: true
  heartbeat_ms: 500
  steps:
    - name: [up]
    - {open: {}, env: *ca}
    - checkout: {user: alice}
    - *beats
    - name: [moved]
    - forget: true
    - *beats
