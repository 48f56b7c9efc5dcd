# The public names of the client libraries. `go test ./test/libraries` reads them from the sources, and fails if one
# library has a name that another lacks, unless `differences` says why. Codes of refusals are generated, so they aren't here.
#
# at_least     How many names each library must have, so that a pattern can't go blind.
# sources      For each library: `files`, a glob; `from` and `to`, which limit the search to blocks (`to` is a closing
#              brace in the first column by default); and `names`, whose groups are the names. ^ and $ match at each line.
# synonyms     Other names for the same thing.
# differences  Names that `only` some libraries have, or all `except` some.
#
# Names are compared without case, separators, and these first and last words.
prefixes: [add, err, is, set, with]
suffixes: [error, exception, ms, seconds]

libraries: [go, python, typescript, java, rust, c, cpp, dotnet]

sections:
  client options:
    at_least: 20
    sources:
      go: {files: go/options.go, from: '^type Options struct', names: &go_field '^\t([A-Z]\w*(?:, \w+)*) '}
      python: {files: python/src/*/_base.py, from: 'def __init__', to: '\) ->', names: &python_parameter '^ {8}(\w+):'}
      typescript: {files: typescript/src/options.ts, from: 'interface ClientOptions', names: &typescript_option '^  (\w+)\??:'}
      java: {files: java/src/main/com/*/LicenseClient.java, names: 'public Builder (\w+)\('}
      rust: {files: rust/src/builder.rs, from: '^impl Builder', names: &rust_setter 'pub fn (\w+)[^{]*-> Self'}
      c: {files: &c cpp/include/*/cloudlicenses.h, names: 'cloudlicenses_options_(\w+)\([^)]*,'}
      cpp: {files: &cpp cpp/include/*/*.hpp, from: '^struct Options', names: &cpp_field '^    \w[^;={]* (\w+)(?:;|\{| =)'}
      dotnet: {files: dotnet/src/LicenseClientOptions.cs, names: &dotnet_property '^    public [^(={\n]* (\w+)(?: \{| =>|$)'}
    synonyms:
      client_cert: [client_certificate]
      endpoints: [endpoint]
      grace: [grace_period]
      lease_dir: [lease_directory]
      pinned_keys: [pinned_key, pin_key, borrow_trust]
      separate: [separate_requests]
    differences:
      - {names: [product_id], except: [go], why: In Go each request names its product.}
      - {names: [application], except: [go], why: "A Go program passes the fingerprint itself, such as ExecutableFingerprint's."}
      - {names: [binary_hash], only: [go], why: The others compute it from `application`.}
      - {names: [ca_file], except: [go], why: Go takes the authorities from HTTPClient.}
      - {names: [http_client], only: [go], why: The others don't expose their HTTP library.}
      - {names: [ssl_context], only: [java], why: It is how Java reaches key stores. The others take PEM files.}
      - {names: [client_key], except: [java, rust], why: It is the second argument of their client_cert.}
      - {names: [lease_file], only: [java, rust], why: The others turn the file off by a value of lease_dir.}
      - {names: [pinned_keys], except: [python, typescript], why: "They take keys in each call that verifies, borrows or proves."}
      - {names: [issuer], only: [c, cpp, dotnet], why: "It is beside the pinned keys in Go, Python and TypeScript, and on the verifier in Java and Rust."}
      - {names: [return_at_exit], except: [go, rust], why: They have no exit hook. The program's own Return or a destructor returns the seats.}
      - {names: [short_lived], only: [go], why: "It is for `run`, which a compile farm starts for each file."}
      - {names: [signed_batches], only: [go], why: "It speeds up services with many concurrent checkouts, and proves the same as tokens."}

  checkout options:
    at_least: 15
    sources:
      go: {files: go/lease.go, from: '^type CheckoutRequest struct', names: *go_field}
      python: {files: python/src/*/_sync.py, from: 'def checkout\(', to: '\) ->', names: *python_parameter}
      typescript: {files: typescript/src/options.ts, from: 'interface (Checkout|Call)Options', names: *typescript_option}
      java: {files: java/src/main/com/*/CheckoutRequest.java, names: 'public (?:static )?CheckoutRequest (\w+)\('}
      rust: {files: rust/src/checkout.rs, from: '^impl Checkout', names: *rust_setter}
      c: {files: *c, names: 'cloudlicenses_request_(?:free|(\w+))\('}
      cpp: {files: *cpp, from: '^struct Request', names: *cpp_field}
      dotnet: {files: dotnet/src/CheckoutRequest.cs, from: 'class CheckoutRequest', names: *dotnet_property}
    synonyms:
      allow_overage: [overage, no_overage, overage_when_waiting]
      canceler: [signal]
      fallbacks: [fallback]
      on_wait: [on_waiting, queue_listener]
      user: [for_user, new]
      with: [with_products]
    differences:
      - {names: [canceler], only: [typescript, c, cpp], why: "The others cancel by a context, an interrupt, a future or a token."}
      - {names: [timeout], only: [typescript], why: "The others use the client's, or cancel the call."}
      - {names: [on_lost], only: [python], why: The others report a loss through the lease.}
      - {names: [on_retry, regain], only: [go], why: "They serve the command, which is written in Go. All libraries regain by themselves."}

  # Fields, and methods that take no argument and return a value.
  lease fields:
    at_least: 20
    sources:
      go: {files: go/*.go, from: '^type Lease struct|^func \(\w+ \*Lease\) [A-Z]', names: '^\t([A-Z]\w*) |\*Lease\) ([A-Z]\w*)\(\) [^{]'}
      python: {files: python/src/*/_baselease.py, from: '^class BaseLease', to: '^class', names: 'def ([a-z]\w*)\(self\)'}
      typescript: {files: typescript/src/lease.ts, from: 'class Lease ', names: &typescript_field '^  (?:readonly|get) (\w+)'}
      java: {files: java/src/main/com/*/Lease.java, names: &java_getter 'public (?:void|String toString|.* (\w+)\(\))'}
      rust: {files: rust/src/lease.rs, from: '^impl Lease ', names: 'pub fn (?:give_back|(\w+))\(&self\) ->'}
      c: {files: *c, names: 'cloudlicenses_lease_(\w+)\(\s*const'}
      cpp: {files: *cpp, from: '^class .* Lease \{', to: '^private', names: &cpp_getter '^    (?:void|\w.*?[ &](\w+)\(\) const)'}
      dotnet: {files: dotnet/src/Lease.cs, names: *dotnet_property}
    synonyms:
      held: [active, lost, signal]
      id: [current_id]
      license_ends_at: [license_end]
      loss: [err, error, loss_cause]
      refusal: [refused]
      type: [lease_type]
      with: [with_leases]
    differences:
      - {names: [grace_ends_at], except: [go], why: It is a field of Go's LicenseEnd.}
      - {names: [loss], except: [typescript, cpp], why: "It is the reason of TypeScript's signal, and what C++'s throw_if_lost throws."}
      - {names: [idle], only: [python, typescript], why: It only repeats what the program has passed to set_idle.}
      - {names: [heartbeat_interval], only: [go], why: Only a Go program can send the heartbeats itself.}
      - {names: [parts], only: [go], why: "The split of seats among licenses matters to accounting, not to an application."}

  refusal fields:
    at_least: 9
    sources:
      go: {files: go/errors.go, from: '^type Error struct', names: *go_field}
      python: {files: python/src/*/_errors.py, from: '^class RefusalError', to: '^class', names: 'self\.([a-z]\w*) ='}
      typescript: {files: typescript/src/errors.ts, from: 'class RefusalError', names: *typescript_field}
      java: {files: java/src/main/com/*/RefusedException.java, names: *java_getter}
      rust: {files: rust/src/error.rs, from: '^pub struct Refusal', names: 'pub (\w+):'}
      c: {files: *c, names: 'cloudlicenses_error_(\w+)\(\s*const[^,)]*\)'}
      cpp: {files: *cpp, from: '^class RefusedError', to: '^private', names: *cpp_getter}
      dotnet: {files: dotnet/src/Exceptions.cs, from: 'class RefusedException', names: *dotnet_property}
    synonyms:
      code: [code_name]
      fields: [invalid_fields]
    differences:
      - {names: [kind, message, unknown, idempotency_key], only: [c], why: C has one type for all errors.}
      - {names: [fields], except: [c, cpp, dotnet], why: "They are in the message, since a list would need a handle of its own in C."}
      - {names: [title], only: [go, rust], why: It follows from the code. The others show it if there is no detail.}
      - {names: [license_id], only: [go], why: "It comes with already_exists, which no call about a lease gets."}
      - {names: [cause], only: [go], why: "The commands advise by it. A library that waits is refused at once if waiting would not help."}

  error kinds:
    at_least: 9
    sources:
      go: {files: go/*.go, names: '\b(Err[A-Z]\w*) += errors\.New|^func \(\w+ \*([A-Z]\w*)\) Error\('}
      python: {files: python/src/*/_errors.py, names: '^class (\w+)\((?:License|Token)Error'}
      typescript: {files: typescript/src/errors.ts, names: 'class (\w+) extends \w+Error'}
      java: {files: java/src/main/com/*/*Exception.java, names: '^public (?:final )?class (\w+)|^    ([A-Z_]+),?$'}
      rust: {files: rust/src/error.rs, from: '^pub enum', names: '^    ([A-Z]\w*)'}
      c: {files: *c, names: 'CLOUDLICENSES_KIND_(?:NONE|(\w+))'}
      cpp: {files: *cpp, names: '^class (\w+) : public \w*Error'}
      dotnet: {files: dotnet/src/Exceptions.cs, names: 'class (\w+) : \w+Exception'}
    synonyms:
      closed: [client_closed]
      lapsed: [lease_lapsed]
      refused: [refusal, error]
      token: [invalid]
      token_expired: [expired]
      token_issuer: [issuer, wrong_issuer]
      token_not_yet: [not_yet, not_yet_valid]
    differences:
      - {names: [closed], only: [python, rust], why: "Where the others refuse such a call, programs already catch a config error or the language's own."}
      - {names: [canceled], only: [c, cpp], why: "The others give the language's own error, or an unfinished call with it as the cause."}
      - {names: [system], only: [c], why: "C++ and .NET throw their base class, and the others' runtimes report a lack of memory."}
      - {names: [proxy], only: [go, typescript], why: &cause "It is only the cause of an unfinished call, which the others describe in the message."}
      - {names: [reply], only: [go], why: *cause}
