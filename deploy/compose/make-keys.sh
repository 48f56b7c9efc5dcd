#!/usr/bin/env bash
# Creates the folder keys beside compose.yaml, with the CA and a folder for each node. Run it again to renew the certificates.
set -euo pipefail

if [[ $# -ne 1 || $1 == -* ]]; then
  echo "usage: make-keys.sh DOMAIN" >&2
  exit 2
fi
keys=$(dirname "$0")/keys
program=${CLOUDLICENSES_BIN:-cloudlicenses}
umask 077

mkdir -p "$keys"
chmod 700 "$keys"
[[ -e $keys/ca.crt ]] || "$program" cert create-ca --cert-dir "$keys" >/dev/null
[[ -e $keys/join.token ]] || od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$keys/join.token"
for node in n1 n2 n3; do
  "$program" cert create-node --cert-dir "$keys" --node-id "$node" --domain "$1" --host "$node" --host localhost >/dev/null
  for file in gossip.key kek.key join.token; do # a node's copy may have been rotated since
    [[ -e $keys/$node/$file ]] || cp "$keys/$file" "$keys/$node"
  done
  # The container's user must read its folder. On the host, the mode of the folder above keeps others out.
  chmod -R a+rX "$keys/$node"
done
