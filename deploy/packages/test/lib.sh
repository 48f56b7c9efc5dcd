# shellcheck shell=bash
# What the tests of the packages and those in test/vm share.

fail() {
  printf 'FAILED: %s\n' "$*" >&2
  exit 1
}

passed() { printf 'ok: %s\n' "$*"; }

# same GOT WANT
same() { [[ "$1" == "$2" ]] || fail "line ${BASH_LINENO[0]}: got '$1', want '$2'"; }

# has TEXT PART…
has() {
  local part
  for part in "${@:2}"; do [[ "$1" == *"$part"* ]] || fail "line ${BASH_LINENO[0]}: no '$part' in: $1"; done
}

# await COMMAND… repeats a command until it succeeds, for PATIENCE seconds at most.
await() {
  local until=$((SECONDS + ${PATIENCE:-120})) said
  until said=$("$@" 2>&1); do
    ((SECONDS < until)) || fail "line ${BASH_LINENO[0]}: waited in vain for $*: $said"
    sleep 0.5
  done
}

# step_of PAGE NAME prints the commands that a page marks so, without prompts.
step_of() {
  sed -n "/^ *<!-- step: $2 -->/,/^ *\`\`\`\$/p" "$1" | sed -E '1,2d;$d;s/^ *\$ //' | grep . || echo "echo no step $2; false"
}

need() {
  command -v "$1" >/dev/null || fail "missing: $1, of Debian's package ${2:-$1}"
}
