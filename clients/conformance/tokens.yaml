# Verifying a lease without asking about it.

the server's tokens are verified with keys that are fetched once:
  commit: 2
  steps:
    - open: {lib_version: 1.2.3}
    - checkout: {user: Zoë, count: 2, token: true}
      as: a
    - verify: {token: "${a.token}"}
      ok: {lease_id: "${a.id}", user: Zoë, license_id: "${a.license_id}", product_id: cad, type: commit, count: 2, issuer: "http://${host}…", fingerprint: "${fingerprint}"}
    - fault: {do: cut}
    - verify: {token: "${a.token}"}
    - {sign: {claims: {iss: "${front}"}}, as: forged}
    - {verify: {token: "${forged}"}, times: 3, error: {kind: token}}
    - saw: {op: jwks.json, count: 1}

heartbeats renew the token:
  heartbeat_ms: 300
  steps:
    - open: {}
    - fault: {op: heartbeat, do: reply, status: 200, body: {lease_id: lease-1, expires_at: "2100-01-01T00:00:00Z", token: the.next.token}}
    - checkout: {user: alice, token: true}
      as: a
    - {state: {lease: a}, eventually: true, ok: {token: the.next.token}}
    - saw: {op: heartbeat, body: {token: true}}

pinned keys accept what is right and nothing else:
  steps:
    - {sign: {}, as: token}
    - verify: &pinned {token: "${token}", issuer: "https://acme.example", keys: {k1: "${public_key}"}}
      ok: {lease_id: lease-7, user: alice, count: 1}
    - {verify: {<<: *pinned, keys: {k1: 11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo}}, error: {kind: token}}
    - {verify: {<<: *pinned, token: "${token}.more"}, error: {kind: token}}
    - {verify: {<<: *pinned, token: "${token}AAAA"}, error: {kind: token}}
    - {verify: {<<: *pinned, token: ""}, error: {kind: token}}
    - {verify: {<<: *pinned, token: "W10.W10.ü"}, error: {kind: token}}
    - {verify: {<<: *pinned, issuer: "https://other.example"}, error: {kind: token_issuer}}
    - {sign: {claims: {iat: -600, exp: -2}}, as: token}
    - verify: *pinned # clocks may differ by 30 s
    - {sign: {claims: {iat: -600, exp: -40}}, as: token}
    - {verify: *pinned, error: {kind: token_expired}}
    - {sign: {claims: {iat: 300}}, as: token}
    - {verify: *pinned, error: {kind: token_not_yet, message: "…this machine's clock is…"}}
    - {sign: {claims: {exp: null}}, as: token}
    - {verify: *pinned, error: {kind: token}}
    - {sign: {header: {alg: none}}, as: token}
    - {verify: *pinned, error: {kind: token}}
    - {sign: {header: {crit: [b64]}}, as: token}
    - {verify: *pinned, error: {kind: token}}
    - {sign: {header: {kid: k2}}, as: token}
    - {verify: *pinned, error: {kind: token}}

a root key binds every verifier:
  steps:
    - open: {root_key: "${cluster_root}", vendor_id: "${vendor}"}
    - {checkout: {user: alice, token: true}, as: a}
    - {verify: {token: "${a.token}"}, ok: {lease_id: "${a.id}"}}
    - {app: of another cluster, open: {root_key: "${root}", vendor_id: "${vendor}"}}
    - {app: of another cluster, verify: {token: "${a.token}"}, error: {kind: token}}
    - {app: alone, verify: &rooted {token: "${a.token}", root_key: "${cluster_root}", vendor_id: "${vendor}"}, ok: {user: alice}}
    - {app: alone, verify: {<<: *rooted, root_key: "${root}"}, error: {kind: token}}
    - {app: alone, verify: {<<: *rooted, vendor_id: another}, error: {kind: token}}
    - {app: alone, verify: {<<: *rooted, issuer: "https://other.example"}, error: {kind: token_issuer}}
    - {app: alone, verify: {token: "${a.token}", root_key: "${cluster_root}"}, error: {kind: config}}
    - {sign: {}, as: uncertified}
    - {app: alone, verify: {<<: *rooted, token: "${uncertified}", issuer: "https://acme.example", keys: {k1: "${public_key}"}}, error: {kind: token}}
    - saw: {op: jwks.json, count: 0}
    - {app: alone, verify: {<<: *rooted, keys: {k1: "${public_key}"}}} # as after a rotation
