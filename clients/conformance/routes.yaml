# Which node is asked, and under which name.

a leader hint is followed until the leader falls silent:
  commit: 9
  steps:
    - open: {}
    - fault: {do: hint, headers: {X-Leader: "${other.address}"}}
    - checkout: {user: alice}
    - fault: {at: other, do: hang, after: true}
    - checkout: {user: bob}
      ok: {id: lease-2}
    - checkout: {user: carol}
    - saw: {at: other, count: 1, body: {user: bob}, headers: {Host: "${host}:${front.port}"}}
    - saw: {op: checkout, count: 3}
    - seats: 3

a short run returns its seat where it got it:
  only: run
  steps:
    - open: {}
    - fault: {do: hint, headers: {X-Leader: "${other.address}"}}
    - checkout: {user: alice}
    - end: true
    - seats: 0
    - saw: {at: other, count: 0}

endpoints stand in for the server:
  steps:
    - open: {server_url: "${closed}", endpoints: ["${other.address}"]}
    - checkout: {user: alice}
    - saw: {at: other, op: checkout, count: 1, headers: {Host: "${host}:${closed.port}"}}

a leader proves the tenant's name by TLS:
  tls: true
  commit: 9
  heartbeat_ms: 2000 # a handshake with a leader has one second, so a busy machine needs later tries
  steps:
    - open: {ca_file: "${ca_file}", client_cert: "${client_cert}", client_key: "${client_key}"}
    - fault: {do: hint, times: 1, headers: {X-Leader: "${stranger.address}"}}
    - fault: {do: hint, headers: {X-Leader: "${other.address}"}}
    - checkout: {user: alice}
    - checkout: {user: bob}
    - checkout: {user: carol}
    - saw: {at: stranger, count: 0}
    - saw: {at: other, at_least: 1, headers: {Host: "${host}:${front.port}", Client-Certificate: ws-042}}
    - saw: {headers: {Client-Certificate: ws-042}}

a hint never leads out of TLS:
  tls: true
  commit: 9
  steps:
    - open: {ca_file: "${ca_file}"}
    - fault: {do: hint, headers: {X-Leader: "http://127.0.0.1:${n1.port}"}}
    - checkout: {user: alice}
    - checkout: {user: bob}
    - saw: {op: checkout, count: 2}

a certificate that is not trusted gets no key:
  tls: true
  steps:
    - {app: without the CA, open: {timeout_ms: 600000}}
    - {app: without the CA, checkout: {user: alice}, error: {kind: unfinished, unknown: false}}
    - {app: at another name, open: {timeout_ms: 600000, server_url: "${stranger}", ca_file: "${ca_file}"}}
    - {app: at another name, checkout: {user: alice}, error: {kind: unfinished, unknown: false}}
    - saw: {count: 0}
    - saw: {at: stranger, count: 0}

each node of a cluster dies in turn:
  direct: true
  commit: 100
  steps:
    - open: {server_url: "${n1}", endpoints: ["${n2.address}", "${n3.address}"]}
    - {checkout: {user: alice}, times: 20, as: a, later: true}
    - kill_node: 1
    - await: a
    - start_node: 1
    - {checkout: {user: bob}, times: 20, as: b, later: true}
    - kill_node: 2
    - await: b
    - start_node: 2
    - {return: {lease: a}, as: returns, later: true}
    - kill_node: 3
    - await: returns
    - seats: 20
