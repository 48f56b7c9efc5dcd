# The rules that matter, with what to do instead in each message. The layout
# rules are those of ARCHITECTURE.md.
version: "2"

run:
  relative-path-mode: cfg
  build-tags: [clients, integrations, system]

linters:
  default: none
  enable:
    - bodyclose
    - depguard
    - durationcheck
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - funlen
    - govet
    - ineffassign
    - misspell
    - nakedret
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unused
    - wastedassign

  settings:
    depguard:
      # Within one rule, $gostd wins over what is denied. So denied standard packages have a rule of their own.
      rules:
        "core (the nouns import the standard library only)":
          list-mode: strict
          files: ["**/internal/core/*.go", "!$test"]
          allow: [$gostd]
        "core (what it must not import)":
          list-mode: lax
          files: ["**/internal/core/*.go", "!$test"]
          deny:
            - pkg: net/http
              desc: core holds nouns; HTTP belongs to api
            - pkg: github.com/cloudlicenses/cloudlicenses/
              desc: core imports nothing of ours; move what needs another package into that package
        "fsm (machines import core, Pebble, msgp, S2 and semver only)":
          list-mode: strict
          files: ["**/fsm/*.go", "**/fsm/**/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - github.com/cloudlicenses/cloudlicenses/internal/delivery/mails$
            - github.com/cloudlicenses/cloudlicenses/fsm
            - github.com/cloudlicenses/cloudlicenses/internal/testing/plant
            - github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics
            - github.com/cockroachdb/pebble/v2
            - github.com/klauspost/compress/s2
            - github.com/tinylib/msgp/msgp
            - github.com/Masterminds/semver/v3
        "fsm (what machines must not import)":
          list-mode: lax
          files: ["**/fsm/*.go", "**/fsm/**/*.go", "!$test"]
          deny:
            - pkg: math/rand
              desc: a machine is deterministic; take what is random from the command
            - pkg: crypto/rand
              desc: a machine is deterministic; take what is random from the command
            - pkg: net/http
              desc: a machine sends nothing; write a record to the outbox
            - pkg: github.com/cloudlicenses/cloudlicenses/cluster
              desc: a machine never knows Raft; declare the method set in fsm and let node/engine adapt it
            - pkg: github.com/hashicorp/raft
              desc: a machine never knows Raft
        "seats (the engine has no store or lock of its own)":
          list-mode: lax
          files: ["**/fsm/tenant/internal/seats/*.go", "**/fsm/tenant/internal/supply/*.go", "!$test"]
          deny:
            - pkg: github.com/cockroachdb/pebble
              desc: read and write through Env.Store
            - pkg: sync
              desc: the host holds the lock
        "cluster (bytes in, bytes out, no package of ours but core)":
          list-mode: lax
          files: ["**/cluster/*.go", "**/raftlog/*.go", "**/raftpipe/*.go", "!$test"]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/fsm
              desc: cluster never knows what a command means; node/engine hands it a Machine
            - pkg: github.com/cloudlicenses/cloudlicenses/shard
              desc: shard stands on cluster, not the other way round
            - pkg: github.com/cloudlicenses/cloudlicenses/api
              desc: cluster never knows HTTP handlers
            - pkg: github.com/valyala/fasthttp
              desc: cluster never knows HTTP
        "shard (stands on cluster and fsm, below api)":
          list-mode: lax
          files: ["**/shard/*.go", "!$test"]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/api
              desc: shard never knows HTTP; api calls shard
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/billing
              desc: shard is the door to the groups; invoicing reads charges through it
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts
              desc: shard is the door to the groups; what is done through it has a package of its own
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing
              desc: shard is the door to the groups; what is done through it has a package of its own
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform
              desc: shard is the door to the groups; what is done through it has a package of its own
            - pkg: github.com/cloudlicenses/cloudlicenses/fsm/tenant
              desc: messages are in fsm/license; node/engine opens the machine
            - pkg: github.com/valyala/fasthttp
              desc: shard never knows HTTP
            - pkg: net/http
              desc: shard never knows HTTP
        "accounts, invoicing (below platform, and apart)":
          list-mode: lax
          files: ["**/accounts/*.go", "**/invoicing/*.go", "!$test"]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts
              desc: accounts and invoicing don't need each other; platform brings them together
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing
              desc: accounts and invoicing don't need each other; platform brings them together
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform
              desc: platform calls accounts and invoicing, not the other way round
        "accounts, invoicing, platform, today (stand on shard, below api)":
          list-mode: lax
          files: ["**/accounts/*.go", "**/invoicing/*.go", "**/platform/*.go", "**/tenancy/today/*.go", "!$test"]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/api
              desc: HTTP belongs to api, which calls these packages
            - pkg: github.com/cloudlicenses/cloudlicenses/fsm/tenant
              desc: messages are in fsm/license; node/engine opens the machine
            - pkg: github.com/hashicorp
              desc: the cluster is reached through shard
            - pkg: github.com/valyala/fasthttp
              desc: HTTP belongs to api, which calls these packages
            - pkg: net/http
              desc: HTTP belongs to api, which calls these packages
        "api (stands on shard and the command types of fsm)":
          list-mode: lax
          files: ["**/api/*.go", "**/api/**/*.go", "!$test"]
          allow:
            - github.com/hashicorp/golang-lru
          deny:
            - pkg: github.com/hashicorp
              desc: api reaches the cluster through shard
            - pkg: github.com/cloudlicenses/cloudlicenses/fsm/tenant
              desc: messages are in fsm/license; node/engine opens the machine
            - pkg: github.com/cockroachdb/pebble
              desc: api reaches storage through shard
            - pkg: github.com/cloudlicenses/cloudlicenses/clients
              desc: the server never imports a client
        "api's packages (one for each audience, which imports no other)":
          list-mode: lax
          files: ["**/api/*/*.go", "!$test"]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/api/seats
              desc: share it through edge, problem or wire, or have api.New hand it over
            - pkg: github.com/cloudlicenses/cloudlicenses/api/account
              desc: share it through edge, problem or wire, or have api.New hand it over
            - pkg: github.com/cloudlicenses/cloudlicenses/api/tenants
              desc: share it through edge, problem or wire, or have api.New hand it over
            - pkg: github.com/cloudlicenses/cloudlicenses/api/vendors
              desc: share it through edge, problem or wire, or have api.New hand it over
            - pkg: github.com/cloudlicenses/cloudlicenses/api/invoices
              desc: share it through edge, problem or wire, or have api.New hand it over
            - pkg: github.com/cloudlicenses/cloudlicenses/api/public
              desc: share it through edge, problem or wire, or have api.New hand it over
            - pkg: github.com/cloudlicenses/cloudlicenses/api/scim
              desc: share it through edge, problem or wire, or have api.New hand it over
            - pkg: github.com/cloudlicenses/cloudlicenses/api/admin
              desc: share it through edge, problem or wire, or have api.New hand it over
        "acme (stands on shard, and is told who is served)":
          list-mode: lax
          files: ["**/acme/*.go", "!$test"]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/api
              desc: node tells acme by Config.Serves who is served
            - pkg: github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform
              desc: node tells acme by Config.Serves who is served
        "mgmt (the integrations' modules import it)":
          list-mode: strict
          files: ["**/internal/mgmt/*.go", "!$test"]
          allow: [$gostd]
        "sqlsync (a client of the admin address)":
          list-mode: strict
          files: ["**/sqlsync/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - github.com/jackc/pgx/v5/pgconn
        "agent (a client of the public address)":
          list-mode: strict
          files: ["**/internal/agent/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/clients/go$
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - github.com/cloudlicenses/cloudlicenses/internal/files/
            - github.com/cloudlicenses/cloudlicenses/internal/params$
            - github.com/cloudlicenses/cloudlicenses/internal/telemetry/
            - github.com/golang-jwt/jwt/v5
            - go.etcd.io/bbolt
            - golang.org/x/sys/unix$
        "notify (records in, outcomes out; knows core and how to send)":
          list-mode: strict
          files: ["**/notify/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - github.com/cloudlicenses/cloudlicenses/internal/delivery/mails$
            - github.com/wneessen/go-mail
            - golang.org/x/net/idna
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/
              desc: notify is handed records and hands back outcomes; package outbox drains into it
        "notify (what it must not import)":
          list-mode: lax
          files: ["**/notify/*.go", "!$test"]
          deny:
            - pkg: net/smtp
              desc: use github.com/wneessen/go-mail
        "dnstxt (knows DNS and nothing of ours)":
          list-mode: strict
          files: ["**/dnstxt/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/miekg/dns
        "portal (files in, answers out; the standard library only)":
          list-mode: strict
          files: ["**/portal/*.go", "!$test"]
          allow: [$gostd]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses
              desc: portal is told what a host is; tenants and routes belong to api
        "deal (a function of licenses, a change and a time)":
          list-mode: strict
          files: ["**/billing/deal/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - github.com/cloudlicenses/cloudlicenses/internal/billing$
            - github.com/cloudlicenses/cloudlicenses/fsm$
            - github.com/cloudlicenses/cloudlicenses/fsm/license$
            - github.com/cloudlicenses/cloudlicenses/fsm/directory$
        "billing (pure functions: core, and the libraries for PDF, fonts and country names only)":
          list-mode: strict
          files: ["**/billing/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - codeberg.org/go-pdf/fpdf$
            - github.com/go-text/typesetting/
            - golang.org/x/image/math/fixed$
            - golang.org/x/text/language
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/
              desc: billing imports core only; its callers turn their records into its types
        "billing (what it must not import)":
          list-mode: lax
          files: ["**/billing/*.go", "!$test"]
          deny:
            - pkg: math/rand
              desc: the same records make the same bytes; take what is random as an argument
            - pkg: crypto/rand
              desc: the same records make the same bytes; take what is random as an argument
            - pkg: net/http
              desc: billing writes to an io.Writer; HTTP belongs to api
            - pkg: os
              desc: billing reads nothing but its arguments
        "importer (files in, a plan out: core, and text encodings only)":
          list-mode: strict
          files: ["**/importer/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - github.com/cloudlicenses/cloudlicenses/internal/files/textfile$
            - golang.org/x/text/
        "importer (what it must not import)":
          list-mode: lax
          files: ["**/importer/*.go", "!$test"]
          deny:
            - pkg: net
              desc: a server that a license file names is never contacted; the command carries the plan out
            - pkg: os
              desc: importer reads nothing but its arguments
        "server (only commands import the client)":
          list-mode: lax
          files: ["**/cluster/*.go", "**/raftlog/*.go", "**/raftpipe/*.go", "**/shard/*.go", "**/accounts/*.go", "**/invoicing/*.go", "**/platform/*.go", "**/fsm/*.go", "**/fsm/**/*.go", "**/internal/core/*.go", "!$test"]
          deny:
            - pkg: github.com/cloudlicenses/cloudlicenses/clients
              desc: the server never imports a client
        "workstation commands (nothing of the server)":
          list-mode: strict
          files: ["**/cli/workstation/*.go", "**/cli/agentcmd/*.go", "**/cli/cmdutil/*.go", "**/security/pki/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/cloudlicenses/cloudlicenses/clients/go$
            - github.com/cloudlicenses/cloudlicenses/internal/agent$
            - github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil$
            - github.com/cloudlicenses/cloudlicenses/internal/cli/workstation
            - github.com/cloudlicenses/cloudlicenses/internal/core$
            - github.com/cloudlicenses/cloudlicenses/internal/files
            - github.com/cloudlicenses/cloudlicenses/internal/security/pki$
            - github.com/cloudlicenses/cloudlicenses/internal/spelling$
            - github.com/cloudlicenses/cloudlicenses/internal/telemetry/loglimit$
            - github.com/spf13/
            - golang.org/x/
        "msgpack (one codec)":
          list-mode: lax
          files: ["$all", "!**/internal/cli/manage/debug.go", "!**/cluster/control.go"]
          deny:
            - pkg: github.com/vmihailenco/msgpack
              desc: codecs are generated by tinylib/msgp (docs/adr/0001)
            - pkg: encoding/gob
              desc: codecs are generated by tinylib/msgp (docs/adr/0001)
            - pkg: io/ioutil
              desc: use io and os

    exhaustive:
      default-signifies-exhaustive: true

    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|Tick|NewTimer|NewTicker|Sleep)$
          msg: a machine's time is its own clock, max(last, stamp of the entry); storage timers take fsm.Options; billing takes days as arguments
        - pattern: ^rand\.
          msg: a machine is deterministic; take what is random from the command
        - pattern: ^os\.(Open|Create|Rename|Remove|RemoveAll|Mkdir|MkdirAll|ReadFile|WriteFile)
          msg: go through vfs.FS, so that crash tests see every file operation

    funlen:
      lines: 70
      statements: -1
      ignore-comments: true

    misspell:
      locale: US
      ignore-rules: [licence, licences, cancelled, neighbours]

    staticcheck:
      # Quick fixes (QF) are matters of taste, not faults.
      checks: [all, -QF1001, -QF1008, -ST1000, -ST1003, -ST1020, -ST1021, -ST1022]

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      rules:
        - name: exported
          arguments: [disableStutteringCheck]
        - name: package-comments
        - name: unused-parameter
        - name: file-length-limit
          arguments: [{max: 600, skipComments: true, skipBlankLines: true}]

  exclusions:
    generated: strict
    # Unchecked errors of Close, Flush, Remove and printing.
    presets: [std-error-handling]
    rules:
      # Timers of the storage: when records are written, never what.
      - path: ^fsm/(writebehind|pace|reseal|sweep)\.go$
        linters: [forbidigo]
        text: time\.New(Ticker|Timer)
      # A cipher whose key is in the machine's state.
      - path: ^fsm/auditlog/salt\.go$
        linters: [forbidigo]
        text: rand\.ChaCha8|s\.cipher\.
      # Tests of the API's MessagePack use another implementation than the server's.
      - path: ^(api/body|test/budget|test/client)/.*_test\.go$
        linters: [depguard]
        text: vmihailenco/msgpack
      # The public codes are an open list: a switch picks the few it treats.
      - linters: [exhaustive]
        text: core\.MalformedRequest
      # A receive from a channel of errors is a wait.
      - linters: [errcheck]
        source: <-
        text: Error return value is not checked
      # A sentinel error's comment is its meaning, after a colon.
      - linters: [revive]
        text: comment on exported var Err
      # Determinism is a matter of the machines and of what is billed.
      - path-except: ^(fsm/|internal/billing/[^/]+$)
        linters: [forbidigo]
      - path: _test\.go$
        linters: [forbidigo, funlen, bodyclose]
      - path: _test\.go$
        linters: [revive]
        text: (unused-parameter|file-length-limit)
      - path: _test\.go$
        linters: [errcheck]
        text: Error return value of `.*([Cc]lose|Shutdown)` is not checked
      # These are parts of tests, which several packages share.
      - path: ^internal/testing/apitest/
        linters: [revive, bodyclose, errcheck]
        text: should have comment|comment on exported|response body must be closed|Close` is not checked
      # A command's words are its documentation.
      - path: ^internal/cli/
        linters: [funlen]
        source: ^func [nN]ew\w*Command\(

formatters:
  enable: [gofmt]
  exclusions:
    generated: strict

issues:
  max-same-issues: 0
  max-issues-per-linter: 0
  uniq-by-line: false
