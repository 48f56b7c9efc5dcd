use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{env, fmt};

use hyper::http::HeaderMap;

use crate::addresses::Addresses;
use crate::borrow_file::BorrowFiles;
use crate::borrow_proof::Prover;
use crate::client::Inner;
use crate::connect::{self, Dialer, Identity};
use crate::engine::{Engine, Link, Settings};
use crate::http::{Http, header};
use crate::lease_file::LeaseFile;
use crate::machine::{self, Application};
use crate::proxy::Proxy;
use crate::root::Root;
use crate::route::{Base, Router};
use crate::{Client, Error, Result, VERSION, config, trust, verify};

const TIMEOUT: Duration = Duration::from_secs(30);
/// Above the server's own limit of 5 s.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(7);
/// Stands in for longer durations, with which sums could overflow.
pub(crate) const CENTURY: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// The settings of a [`Client`].
#[derive(Clone, Default)]
#[must_use]
pub struct Builder {
    server_url: Option<String>,
    api_key: Option<String>,
    config_file: Option<PathBuf>,
    product_id: Option<String>,
    vendor_id: Option<String>,
    version: Option<String>,
    root_key: Option<String>,
    endpoints: Vec<String>,
    ca_file: Option<PathBuf>,
    identity: Option<Identity>,
    hostname: Option<String>,
    lib_version: Option<String>,
    user_agent: Option<String>,
    application: Option<PathBuf>,
    fingerprint: Option<String>,
    pinned_keys: Option<Vec<(String, String)>>,
    lease_dir: Option<PathBuf>,
    no_lease_file: bool,
    separate: bool,
    grace: Duration,
    timeout: Option<Duration>,
    attempt_timeout: Option<Duration>,
}

impl Builder {
    /// Sets the tenant's URL, such as `https://mercedes.cloudlicenses.com`. Default:
    /// `LICENSE_SERVER_URL`.
    pub fn server_url(self, url: impl Into<String>) -> Self {
        Self { server_url: Some(url.into()), ..self }
    }

    /// Sets the tenant's key, `clsk_…`. Default: `LICENSE_API_KEY`.
    pub fn api_key(self, key: impl Into<String>) -> Self {
        Self { api_key: Some(key.into()), ..self }
    }

    /// Takes the URL and the key from the `config_file` that comes with a new key, and not from
    /// their variables. It is read again when the server refuses its key.
    ///
    /// By default, what those variables leave open comes from the file that `LICENSE_CONFIG_FILE`
    /// names, or else from `cloudlicenses/license.json` in the user's configuration folder, in
    /// `/etc` or in `%ProgramData%`.
    pub fn config_file(self, file: impl Into<PathBuf>) -> Self {
        Self { config_file: Some(file.into()), ..self }
    }

    /// Sets the vendor of checkouts that name none. With a root key, it is the only one.
    pub fn vendor_id(self, id: impl Into<String>) -> Self {
        Self { vendor_id: Some(id.into()).filter(|id| !id.is_empty()), ..self }
    }

    /// Has every grant, heartbeat and borrowed seat verified, so that the program runs only on
    /// seats that [its vendor](Self::vendor_id) has sold. The vendors' portal shows the key. Put it
    /// into the source code: whoever can change it can grant seats.
    pub fn root_key(self, key: impl Into<String>) -> Self {
        Self { root_key: Some(key.into()), ..self }
    }

    /// Sets the product of checkouts that name none.
    pub fn product_id(self, id: impl Into<String>) -> Self {
        Self { product_id: Some(id.into()), ..self }
    }

    /// Sets the application's version, for checkouts and borrowings that name none. It does not
    /// apply to a job's further products.
    pub fn version(self, version: impl Into<String>) -> Self {
        Self { version: Some(version.into()).filter(|version| !version.is_empty()), ..self }
    }

    /// Sets how long beyond its TTL a lease counts as held while the server is away. With more
    /// than the default of zero, a lease that has expired may be replaced by overage that is charged.
    pub fn grace(self, grace: Duration) -> Self {
        Self { grace, ..self }
    }

    /// Sets the URLs of single nodes, which are tried in turn when the server's URL does not answer.
    pub fn endpoints(self, urls: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { endpoints: urls.into_iter().map(Into::into).collect(), ..self }
    }

    /// Trusts the certificates in a PEM file instead of the system's and those in `SSL_CERT_FILE`.
    pub fn ca_file(self, file: impl Into<PathBuf>) -> Self {
        Self { ca_file: Some(file.into()), ..self }
    }

    /// Names the PEM files of a client certificate, followed by any intermediate ones, and of its
    /// key. They are read for each connection, so they can be renewed at any time. Default:
    /// `LICENSE_CLIENT_CERT` and `LICENSE_CLIENT_KEY`.
    pub fn client_cert(self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        Self {
            identity: Some(Identity { certificate: certificate.into(), key: key.into() }),
            ..self
        }
    }

    /// Sets the name by which the server knows this machine. Default: the system's.
    pub fn hostname(self, name: impl Into<String>) -> Self {
        Self { hostname: Some(name.into()), ..self }
    }

    /// Sets the version of a vendor's own library around this crate. Default: [`VERSION`].
    pub fn lib_version(self, version: impl Into<String>) -> Self {
        Self { lib_version: Some(version.into()), ..self }
    }

    /// Puts a text in front of this crate's `User-Agent`.
    pub fn user_agent(self, text: impl Into<String>) -> Self {
        Self { user_agent: Some(text.into()), ..self }
    }

    /// Names the file that stands for the application. Default: the running executable.
    pub fn application(self, file: impl Into<PathBuf>) -> Self {
        Self { application: Some(file.into()), ..self }
    }

    /// Sends this fingerprint instead of one made of the application, its path and the machine.
    pub fn fingerprint(self, fingerprint: impl Into<String>) -> Self {
        Self { fingerprint: Some(fingerprint.into()), ..self }
    }

    /// Trusts only these keys, for borrowed seats and in [`Client::verifier`]: pairs of `kid` and `x`
    /// from `/.well-known/jwks.json`. Without them or a [root key](Self::root_key), which decides
    /// alone if both are set, a borrowed seat rests on the key in its own file.
    pub fn pinned_keys<'a>(self, keys: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let pinned_keys = keys.into_iter().map(|(id, key)| (id.into(), key.into())).collect();
        Self { pinned_keys: Some(pinned_keys), ..self }
    }

    /// Sets the folder of borrowed seats, and of the file by which the next start frees the seats
    /// after a crash. Default: `cloudlicenses/borrowed` in the user's state folder, and
    /// `cloudlicenses/leases` in the cache folder.
    pub fn lease_dir(self, dir: impl Into<PathBuf>) -> Self {
        Self { lease_dir: Some(dir.into()), ..self }
    }

    /// With `false`, keeps no file for a crash: the seats then come free when they expire.
    pub fn lease_file(self, keep: bool) -> Self {
        Self { no_lease_file: !keep, ..self }
    }

    /// With `true`, sends each call in a request of its own, even if several are waiting.
    pub fn separate(self, separate: bool) -> Self {
        Self { separate, ..self }
    }

    /// Bounds a call with all its retries. Default: 30 s.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout: Some(timeout), ..self }
    }

    /// Bounds one attempt. Default: 7 s.
    pub fn attempt_timeout(self, timeout: Duration) -> Self {
        Self { attempt_timeout: Some(timeout), ..self }
    }

    /// Makes the client. It reads the application's file and the certificates, but sends nothing.
    ///
    /// # Errors
    ///
    /// [`Error::Config`] if a setting is missing or unusable.
    pub fn build(self) -> Result<Client> {
        self.assemble().map(|inner| Client(Arc::new(inner))).map_err(Error::Config)
    }

    fn assemble(self) -> Result<Inner, String> {
        let (url, key) = config::resolve(
            self.server_url.as_deref(),
            self.api_key.as_deref(),
            self.config_file.as_deref(),
        )?;
        let home = base("the server URL", &url)?;
        // A program that names endpoints wants to reach them directly, whatever Windows says.
        let proxy = Proxy::to(&home, self.endpoints.is_empty())?;
        let router = self.router(&home, proxy.is_none())?;
        let dialer = self.dialer(&home, proxy)?;
        let settings = self.settings()?;
        let application =
            match &self.application {
                Some(file) => Some(Application::read(file).map_err(|error| {
                    format!("the application's file {}: {error}", file.display())
                })?),
                // It may be deleted, or executable without being readable.
                None => env::current_exe().and_then(|file| Application::read(&file)).ok(),
            };
        let version = self.lib_version.as_deref().unwrap_or(VERSION);
        let prover = Arc::new(self.prover(&home, application.as_ref())?);
        let notes_dir = self.notes_dir().filter(|_| !self.no_lease_file);

        let binary = application.as_ref().map(Application::hash).unwrap_or_default();
        let hostname = self.hostname.unwrap_or_else(machine::hostname);
        let agent = format!("{} cloudlicenses-rust/{VERSION}", self.user_agent.unwrap_or_default());
        let headers = headers(&[
            ("host", "the server URL", home.authority.as_str()),
            ("accept", "the media type", "application/json"),
            ("user-agent", "the user agent", agent.trim_start()),
            ("x-lib-version", "the library's version", version),
            ("x-hostname", "the hostname", &hostname),
            ("x-machine-id", "the machine's ID", &prover.machine),
            ("x-app-fingerprint", "the fingerprint", &prover.fingerprint),
            ("x-app-binary", "the application's hash", &binary),
        ])?;

        let file = LeaseFile::new(notes_dir, &home.to_string(), &key.owner_of_notes, &hostname);
        let engine = Engine::new(settings, prover.clone(), router, file);
        let link = Link::start(engine, Http::new(headers, key, dialer));
        Ok(Inner {
            link: Arc::new(link.map_err(|error| format!("starting a thread: {error}"))?),
            prover,
            product_id: self.product_id,
            vendor_id: self.vendor_id,
            version: self.version,
            application: application.map(|file| file.path),
            borrowing: Mutex::default(),
        })
    }

    fn prover(&self, home: &Base, application: Option<&Application>) -> Result<Prover, String> {
        let root = self.root_key.as_ref().map(|key| Root::new(key, self.vendor_id.as_deref()));
        let root = root.transpose()?.map(Arc::new);
        if self.pinned_keys.as_ref().is_some_and(Vec::is_empty) {
            return Err("pinned_keys has no key".into()); // which must not mean any key
        }
        let pinned =
            verify::pin(self.pinned_keys.iter().flatten().map(|(id, key)| (&**id, &**key)))?;
        let machine_id = machine::id();
        let version = self.lib_version.as_deref().unwrap_or(machine::NO_VENDOR_VERSION);
        let own = || machine::fingerprint(application, &machine_id, version);
        let fingerprint = self.fingerprint.clone().unwrap_or_else(own);
        let machine = machine::header(&machine_id);
        let files = BorrowFiles::new(self.lease_dir.clone(), home.host(), &machine).with_released(
            self.notes_dir().as_deref(),
            home.host(),
            &machine_id,
        );
        Ok(Prover { home: home.clone(), root, pinned, fingerprint, machine, files })
    }

    fn notes_dir(&self) -> Option<PathBuf> {
        let default = || Some(machine::cache_dir()?.join("cloudlicenses").join("leases"));
        self.lease_dir.clone().or_else(default)
    }

    fn settings(&self) -> Result<Settings, String> {
        let timeout = self.timeout.unwrap_or(TIMEOUT).min(CENTURY);
        let attempt_timeout = self.attempt_timeout.unwrap_or(ATTEMPT_TIMEOUT).min(CENTURY);
        if timeout.is_zero() || attempt_timeout.is_zero() {
            return Err("a timeout is zero".into());
        }
        Ok(Settings {
            timeout,
            attempt_timeout,
            grace: self.grace.min(CENTURY),
            gather: !self.separate,
        })
    }

    fn router(&self, home: &Base, direct: bool) -> Result<Router, String> {
        if !direct && !self.endpoints.is_empty() {
            return Err(
                "endpoints need a direct connection, but the environment names a proxy".into()
            );
        }
        let mut homes = vec![home.clone()];
        for url in &self.endpoints {
            let endpoint = base("an endpoint", url)?;
            if endpoint.tls != home.tls {
                return Err(format!("the endpoint {endpoint} has another scheme than {home}"));
            }
            homes.push(endpoint);
        }
        Ok(Router::new(homes, direct))
    }

    fn dialer(&self, home: &Base, proxy: Option<Proxy>) -> Result<Dialer, String> {
        let variables = ["LICENSE_CLIENT_CERT", "LICENSE_CLIENT_KEY"];
        if self.identity.is_none() {
            variables.into_iter().try_for_each(config::refuse_quotes)?;
        }
        let from_env = variables.map(machine::variable);
        let identity = match (self.identity.clone(), from_env) {
            (None, [Some(certificate), Some(key)]) => Some(Identity { certificate, key }),
            (None, [Some(_), None] | [None, Some(_)]) => {
                return Err("only one of LICENSE_CLIENT_CERT and LICENSE_CLIENT_KEY is set".into());
            }
            (identity, _) => identity,
        };
        let identity = identity.map(Identity::absolute);
        identity.as_ref().map(Identity::load).transpose()?;
        let roots = self.ca_file.as_ref().map(|file| trust::certificates("the CA file", file));
        let roots = roots.transpose()?;
        let needed = home.tls || proxy.as_ref().is_some_and(|proxy| proxy.base.tls);
        let tls = needed.then(|| connect::tls_config(roots, identity)).transpose()?;
        Ok(Dialer { tls, home: home.clone(), proxy, addresses: Addresses::default() })
    }
}

/// Leaves out the API key, and URLs that have not been checked for secrets.
impl fmt::Debug for Builder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Builder").field("product_id", &self.product_id).finish_non_exhaustive()
    }
}

fn base(what: &str, url: &str) -> Result<Base, String> {
    Base::parse(url).map_err(|want| {
        // The key may have been put in the wrong place.
        if url.contains(['@', '?']) || url.contains("clsk_") {
            format!("{what} is unusable: {want}")
        } else {
            format!("{what} is {url:?}: {want}")
        }
    })
}

/// Takes each header's name, what an error calls it, and the value. Empty ones are left out.
fn headers(all: &[(&'static str, &str, &str)]) -> Result<HeaderMap, String> {
    let mut headers = HeaderMap::new();
    for &(name, what, text) in all.iter().filter(|(.., text)| !text.is_empty()) {
        headers.insert(name, header(what, "", text)?);
    }
    Ok(headers)
}
