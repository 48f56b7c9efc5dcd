# The file that comes with a new API key.

settings come from the file that a variable names:
  steps:
    - write: {file: "${config_dir}/Zoë's.json", utf16: true, text: &file {license_server: {url: "${front}", api_key: "${key}"}, other: 1}}
    - {open: {from_env: true}, env: {LICENSE_CONFIG_FILE: "${config_dir}/Zoë's.json"}}
    - checkout: {user: alice}

the file has a default place, and each variable wins over it:
  commit: 2
  steps:
    - write: {file: "${config_dir}/cloudlicenses/license.json", text: *file}
    - open: {from_env: true}
    - checkout: {user: alice}
    - {app: elsewhere, open: {from_env: true}, env: {LICENSE_SERVER_URL: "${other}"}}
    - {app: elsewhere, checkout: {user: bob}}
    - saw: {at: other, op: checkout, count: 1}

a file that is of no use is named:
  steps:
    - {app: a, open: {from_env: true}, env: &named {LICENSE_CONFIG_FILE: "${config_dir}/my.json"}, error: &unfit {kind: config, message: "…my.json…"}}
    - write: {file: "${config_dir}/my.json", text: "api_key = ${key}"}
    - {app: b, open: {from_env: true}, env: *named, error: *unfit}
    - write: {file: "${config_dir}/my.json", text: {license_server: {url: "${front}"}}}
    - {app: c, open: {from_env: true}, env: *named, error: *unfit}

a rotated key is read again, and the lease goes on:
  commit: 2
  heartbeat_ms: 300
  ttl_ms: 4000
  steps:
    - write: {file: "${config_dir}/my.json", text: *file}
    - {open: {from_env: true}, env: *named}
    - {checkout: {user: alice}, as: a}
    - rotate_key: true
    - {checkout: {user: bob}, error: {kind: refused, code: key_expired}}
    - write: {file: "${config_dir}/my.json", text: {license_server: {url: "${front}", api_key: "${next_key}"}}}
    - checkout: {user: bob}
    - saw: {op: heartbeat, with: {lease_id: "${a.id}"}, span_ms: 5000}

a key for another server is not sent to this one:
  steps:
    - write: {file: "${config_dir}/my.json", text: *file}
    - {open: {from_env: true}, env: *named}
    - rotate_key: true
    - write: {file: "${config_dir}/my.json", text: {license_server: {url: "${other}", api_key: "${next_key}"}}}
    - {checkout: {user: bob}, error: {kind: refused, code: key_expired}}

an address as FlexNet writes it is refused with a form that works:
  steps:
    - {open: {server_url: "27000@lic"}, error: {kind: config, message: "…https://<tenant>.<domain…"}}

a variable with quotes around it is named:
  steps:
    - app: key
      open: {from_env: true}
      env: {LICENSE_SERVER_URL: "${front}", LICENSE_API_KEY: '"${key}"'}
      error: {kind: config, message: "…_API_KEY has quotes around it…"}
    - app: url
      open: {from_env: true}
      env: {LICENSE_SERVER_URL: "'${front}'", LICENSE_API_KEY: "${key}"}
      error: {kind: config, message: "…_SERVER_URL has quotes around it…"}
    - app: file
      open: {from_env: true}
      env: {LICENSE_CONFIG_FILE: '"my.json"'}
      error: {kind: config, message: "…_CONFIG_FILE has quotes around it…"}
    - app: certificate
      open: {from_env: true}
      env: {LICENSE_SERVER_URL: "${front}", LICENSE_API_KEY: "${key}", LICENSE_CLIENT_CERT: "${client_cert}", LICENSE_CLIENT_KEY: '"${client_key}"'}
      error: {kind: config, message: "…_CLIENT_KEY has quotes around it…"}
    - {app: unused, open: {from_env: true}, env: {LICENSE_SERVER_URL: "${front}", LICENSE_API_KEY: "${key}", LICENSE_CONFIG_FILE: '"my.json"'}}
