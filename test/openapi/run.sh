#!/usr/bin/env bash
# run.sh BINARY FOLDER starts `dev`, runs the four programs that `make clients` has built into the folder
# and a test of SCIM against it, and stops it.
set -euo pipefail
binary=$(realpath "$1")
cd "$2"

folder=$(mktemp -d)
pid=
finish() {
  local status=$?
  if [[ -n "$pid" ]]; then
    kill -KILL "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
  fi
  ((status == 0)) || tail -n 20 "$folder/dev.log" >&2
  rm -rf "$folder"
}
trap finish EXIT
trap 'exit 1' HUP INT TERM

"$binary" dev --nodes 1 --http 127.0.0.1:0 --log-level warn --data-dir "$folder/data" \
  --ready-file "$folder/ready.json" >/dev/null 2>"$folder/dev.log" &
pid=$!
for ((i = 0; i < 600; i++)); do
  if [[ -s "$folder/ready.json" ]] || ! kill -0 "$pid" 2>/dev/null; then break; fi
  sleep 0.1
done
[[ -s "$folder/ready.json" ]] || { echo 'dev ended, or was not ready after a minute' >&2; exit 1; }

# The programs find the demo in DEMO_TENANT_URL, DEMO_API_KEY, and so on.
variables=$(python3 - "$folder/ready.json" <<'PYTHON'
import json, shlex, sys
ready = json.load(open(sys.argv[1]))
demo = ready["demo"] | {"operators_url": ready["nodes"][0]["admin"], "operators_token": ready["admin_token"]}
for name, value in demo.items():
    print(f"export DEMO_{name.upper()}={shlex.quote(str(value))}")
PYTHON
)
eval "$variables"

# Not every resolver knows the names under .localhost. Java reads them here; the others dial loopback.
echo "127.0.0.1 localhost vendors.localhost $DEMO_TENANT_ID.localhost" >"$folder/hosts"

run() {
  timeout 120 "${@:2}" || { echo "FAILED: the client in $1" >&2; exit 1; }
  echo "ok: the client in $1"
}
run Python venv/bin/python python/check.py
timeout 120 venv/bin/python python/scim.py
run TypeScript node typescript/check.js
run Go ./go/check
run Java java -XX:TieredStopAtLevel=1 -Djdk.net.hosts.file="$folder/hosts" -classpath 'java/classes:jars/compile/*' Check
