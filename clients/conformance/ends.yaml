# How a program's end returns its seat.

a program's end returns its seat:
  case: Exit
  steps:
    - open: {}
    - checkout: {user: alice}
    - end: true
    - &ordinary {saw: {op: return, body: {crashed: null}}}
    - seats: 0

an exit with another status is no crash:
  case: Exit
  steps:
    - open: {}
    - checkout: {user: alice}
    - {end: true, by: status}
    - *ordinary
    - seats: 0

nor is Ctrl-C:
  case: Exit
  except: {go: &killed the signal kills a program that has no handler, agent: *killed, cpp: *killed, dotnet: *killed, rust: *killed, typescript: *killed, windows: *killed}
  steps:
    - open: {}
    - checkout: {user: alice}
    - {end: true, by: interrupt}
    - *ordinary
    - seats: 0

an uncaught error is a crash:
  case: Uncaught error
  steps:
    - open: {}
    - checkout: {user: alice}
    - {end: true, by: error}
    - saw: {op: return, body: {crashed: true}}
    - seats: 0

an application's shutdown work keeps its seat:
  case: Shutdown work
  except: {go: &own the program returns its leases itself, windows-go: *own, agent: *own, rust: *own, run: it waits for its program's end}
  heartbeat_ms: 200
  steps:
    - open: {return_at_exit: false}
    - checkout: {user: alice}
    - forget: true
    - end: true
    - saw: {op: heartbeat, reply: {lease_id: lease-1}, span_ms: 1000}
    - *ordinary
    - seats: 0

run waits out a rate limit that lasts longer than a call:
  case: Rate limit
  only: run
  steps:
    - open: {timeout_ms: 6000}
    - fault: {op: checkout, do: refuse, times: 1, status: 429, headers: {Retry-After: "7"}, body: {code: rate_limited, retryable: true}}
    - checkout: {user: alice}
    - saw: {op: checkout, count: 2, span_ms: 7000}
