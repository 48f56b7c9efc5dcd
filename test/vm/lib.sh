# shellcheck shell=bash
# What the scripts share. They run in the root of a clone.
source deploy/packages/test/lib.sh
shopt -s inherit_errexit
export PATIENCE=300

# steps FUNCTION… runs the caller's steps, and its function `diagnose` if one fails.
steps() {
  local began
  trap '(($? == 0)) || { diagnose; fail "$step"; } >&2' EXIT
  for step in "$@"; do
    began=$SECONDS
    "$step"
    passed "${step//_/ } ($((SECONDS - began)) s)" >&2
  done
}

# follow PAGE NAME runs the commands that a page of the manual marks so.
follow() { eval "$(step_of "$1" "$2")"; }

# says PATTERN COMMAND…
says() {
  local said
  said=$("${@:2}" 2>&1) || true
  grep -E "$1" <<<"$said" || { echo "$said" && false; }
}

api_key() { grep -oE 'clsk_\w+' | sed -n 1p; }

# The functions below call the tenant at $url with $key, and trust $ca. None of them retries.
# post PATH BODY [FLAG OF CURL…]
# shellcheck disable=SC2154
post() { curl --silent --show-error --fail-with-body --max-time 60 --cacert "$ca" -H "Authorization: Bearer $key" "$url/api/v1/$1" -d "${@:2}"; }

# checkout USER prints the ID of a new lease.
checkout() {
  local reply
  reply=$(post licenses/checkout "{\"product_id\": \"cad\", \"user\": \"$1\", \"ttl_seconds\": 7200}") || fail "checkout: $reply"
  grep -oP '"lease_id":"\K[^"]+' <<<"$reply"
}

# holds LEASE
holds() { post licenses/heartbeat "{\"lease_id\": \"$1\"}" >/dev/null; }

# import_busybox NAME makes an image of Debian's BusyBox and the folder /tmp/files.
import_busybox() {
  mkdir -p /tmp/files/bin
  cp /bin/busybox /tmp/files/bin
  chroot /tmp/files /bin/busybox --install -s /bin
  tar -c -C /tmp/files . | docker import --change 'ENV PATH=/bin' --change 'CMD ["sleep", "inf"]' - "$1"
  rm -r /tmp/files
}

# The guest can't pull golang:1.27. In this stand-in, `go` hands over the programs that were compiled outside.
import_golang() {
  install -D -t /tmp/files/built integrations/kubernetes/build/cloudlicenses-*
  install -D -t /tmp/files/etc/ssl/certs /etc/ssl/certs/ca-certificates.crt
  printf '#!/bin/sh\ntest -f go.mod && cp -r /built /out\n' | install -D /dev/stdin /tmp/files/bin/go
  import_busybox golang:1.27
}

# build_release NAME builds the latest release's image from its own Containerfile.
build_release() {
  local image=../release/deploy/packages/build/image
  mkdir -p $image
  cp -r deploy/packages/build/image/{data,root} $image
  cp ../release/cloudlicenses $image/root/usr/bin
  docker build --quiet --file ../release/deploy/packages/Containerfile --tag "$1" $image
}
