//! Makes connections for ureq. Its own connector cannot verify a node under the tenant's name,
//! read a renewed client certificate, or tell that a request was never sent.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use std::{env, fmt};

use rustls::client::{ResolvesClientCert, Resumption};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::sign::CertifiedKey;
use rustls::{ClientConfig, ClientConnection, RootCertStore, SignatureScheme, StreamOwned};
use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{DefaultResolver, ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{
    Buffers, ConnectProxyConnector, ConnectionDetails, Connector, LazyBuffers, NextTimeout,
    TcpConnector, Transport, TransportAdapter,
};
use ureq::{Error, Proxy};

use crate::route::{Base, is_loopback_name};

/// Returns the proxy that the environment names for a server.
pub(crate) fn proxy_for(home: &Base) -> Result<Option<Proxy>, String> {
    let names =
        if home.tls { ["HTTPS_PROXY", "https_proxy"] } else { ["HTTP_PROXY", "http_proxy"] };
    let set = |name| env::var(name).ok().filter(|url| !url.is_empty()).map(|url| (name, url));
    let Some((name, url)) = names.into_iter().find_map(set) else { return Ok(None) };
    // Only a proxy that ureq takes from the environment itself knows NO_PROXY.
    let uri = home.to_string().parse::<Uri>().unwrap_or_default();
    if home.is_loopback() || Proxy::try_from_env().is_some_and(|any| any.is_no_proxy(&uri)) {
        return Ok(None);
    }
    let usable = |proxy: &Proxy| matches!(proxy.uri().scheme_str(), None | Some("http" | "https"));
    // The URL may have a password in it.
    let proxy = Proxy::new(&url).ok().filter(usable);
    proxy.map(Some).ok_or_else(|| format!("{name} is not the URL of an HTTP proxy"))
}

#[allow(deprecated, reason = "ring has no post-quantum key exchange, but is far cheaper to build")]
fn provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// The PEM files of a client certificate and its key. They are read for each connection, so they
/// can be renewed at any time.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

impl Identity {
    /// The program may change its folder later.
    pub fn absolute(self) -> Self {
        let absolute = |path| std::path::absolute(&path).unwrap_or(path);
        Self { certificate: absolute(self.certificate), key: absolute(self.key) }
    }

    pub fn load(&self) -> Result<CertifiedKey, String> {
        let chain = certificates("the client certificate", &self.certificate)?;
        let unusable = |why: String| format!("the client key {}: {why}", self.key.display());
        let key = PrivateKeyDer::from_pem_file(&self.key).map_err(|e| unusable(e.to_string()))?;
        CertifiedKey::from_der(chain, key, &provider()).map_err(|e| unusable(e.to_string()))
    }
}

impl ResolvesClientCert for Identity {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        self.load().ok().map(Arc::new)
    }

    fn has_certs(&self) -> bool {
        true
    }
}

pub(crate) fn certificates(
    what: &str,
    file: &Path,
) -> Result<Vec<CertificateDer<'static>>, String> {
    match CertificateDer::pem_file_iter(file).and_then(Iterator::collect::<Result<Vec<_>, _>>) {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => Err(format!("{what} {} has no certificate in PEM", file.display())),
        Err(error) => Err(format!("{what} {}: {error}", file.display())),
    }
}

/// Trusts `roots`, or else those of the system.
pub(crate) fn tls_config(
    roots: Option<Vec<CertificateDer<'static>>>,
    identity: Option<Identity>,
) -> Result<Arc<ClientConfig>, String> {
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(
        roots.unwrap_or_else(|| rustls_native_certs::load_native_certs().certs),
    );
    if store.is_empty() {
        return Err("there is no CA certificate to trust: name a usable CA file".into());
    }
    let config = ClientConfig::builder_with_provider(Arc::new(provider()))
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .with_root_certificates(store);
    let mut config = match identity {
        Some(identity) => config.with_client_cert_resolver(Arc::new(identity)),
        None => config.with_no_client_auth(),
    };
    // A resumed session would go on with the certificate from before a renewal.
    config.resumption = Resumption::disabled();
    Ok(Arc::new(config))
}

/// Leaves names to the `Dialer`: ureq would look them up even if it has a connection.
#[derive(Debug)]
pub(crate) struct LateResolver;

impl Resolver for LateResolver {
    fn resolve(&self, _: &Uri, _: &Config, _: NextTimeout) -> Result<ResolvedSocketAddrs, Error> {
        Ok(self.empty())
    }
}

/// No connection came about, so nothing was sent.
#[derive(Debug)]
pub(crate) struct Unconnected {
    pub why: String,
    /// The name is unknown, the certificate invalid, or the server without TLS.
    pub hopeless: bool,
}

impl Unconnected {
    pub fn within(error: &Error) -> Option<&Self> {
        match error {
            Error::Other(inner) => inner.downcast_ref(),
            _ => None,
        }
    }

    fn wrap(error: Error) -> Error {
        let (why, hopeless) = match &error {
            Error::Io(error) => (error.to_string(), is_hopeless(error)),
            Error::Other(_) if Self::within(&error).is_some() => return error,
            _ => (error.to_string(), matches!(error, Error::HostNotFound | Error::BadUri(_))),
        };
        Error::Other(Box::new(Self { why, hopeless }))
    }
}

impl fmt::Display for Unconnected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.why)
    }
}

impl std::error::Error for Unconnected {}

fn is_hopeless(error: &io::Error) -> bool {
    use rustls::Error::{InvalidCertificate, InvalidMessage};
    if let Some(tls) = error.get_ref().and_then(|inner| inner.downcast_ref()) {
        return matches!(tls, InvalidCertificate(_) | InvalidMessage(_));
    }
    // Only the text tells an unknown name from a resolver that is away: that of glibc and macOS,
    // of musl, of Windows.
    let text = error.to_string();
    ["not known", "does not resolve", "os error 11001"].iter().any(|words| text.contains(words))
}

#[derive(Clone, Debug)]
pub(crate) struct Dialer {
    /// `None` if neither the server nor a proxy speaks TLS.
    pub tls: Option<Arc<ClientConfig>>,
    /// What every node's certificate must be for. `None` behind a proxy, which has a name of its own.
    pub server_name: Option<String>,
}

impl Connector for Dialer {
    type Out = Box<dyn Transport>;

    fn connect(&self, to: &ConnectionDetails, _: Option<()>) -> Result<Option<Self::Out>, Error> {
        self.dial(to).map(Some).map_err(Unconnected::wrap)
    }
}

impl Dialer {
    fn dial(&self, to: &ConnectionDetails) -> Result<Box<dyn Transport>, Error> {
        let began = Instant::now();
        let left = || {
            let after = to.timeout.after.checked_sub(began.elapsed());
            let after =
                after.filter(|left| !left.is_zero()).ok_or(Error::Timeout(to.timeout.reason));
            after.map(|after| NextTimeout { after: after.into(), ..to.timeout })
        };
        let host = to.uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let plain = match ConnectProxyConnector::default().connect(to, None::<()>)? {
            Some(tunnel) => tunnel.boxed(),
            None => {
                let direct = ConnectionDetails {
                    addrs: addresses(host, to)?,
                    timeout: left()?,
                    current_time: to.current_time.clone(),
                    run_connector: to.run_connector.clone(),
                    ..*to
                };
                let tcp = TcpConnector::default().connect(&direct, None::<()>)?;
                tcp.ok_or(Error::ConnectionFailed)?.boxed()
            }
        };
        let Some(config) = self.tls.clone().filter(|_| to.needs_tls()) else { return Ok(plain) };
        let name = ServerName::try_from(self.server_name.as_deref().unwrap_or(host).to_owned());
        let name = name.map_err(|error| Error::BadUri(error.to_string()))?;
        let mut session = ClientConnection::new(config, name).map_err(io::Error::other)?;
        let mut socket = TransportAdapter::new(plain);
        socket.set_timeout(left()?);
        session.complete_io(&mut socket)?;
        let buffers =
            LazyBuffers::new(to.config.input_buffer_size(), to.config.output_buffer_size());
        Ok(Box::new(Encrypted { stream: StreamOwned::new(session, socket), buffers }))
    }
}

fn addresses(host: &str, to: &ConnectionDetails) -> Result<ResolvedSocketAddrs, Error> {
    let resolver = DefaultResolver::default();
    if !is_loopback_name(host) {
        return resolver.resolve(to.uri, to.config, to.timeout);
    }
    // Many resolvers know only "localhost" itself.
    let port = to.uri.port_u16().unwrap_or(if to.needs_tls() { 443 } else { 80 });
    let mut addresses = resolver.empty();
    addresses.push(SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    addresses.push(SocketAddr::from((Ipv6Addr::LOCALHOST, port)));
    Ok(addresses)
}

struct Encrypted {
    stream: StreamOwned<ClientConnection, TransportAdapter>,
    buffers: LazyBuffers,
}

impl fmt::Debug for Encrypted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Encrypted").field(&self.stream.sock.inner()).finish()
    }
}

impl Transport for Encrypted {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.stream.sock.set_timeout(timeout);
        self.stream.write_all(&self.buffers.output()[..amount])?;
        Ok(self.stream.flush()?)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.stream.sock.set_timeout(timeout);
        let count = self.stream.read(self.buffers.input_append_buf())?;
        self.buffers.input_appended(count);
        Ok(count != 0)
    }

    fn is_open(&mut self) -> bool {
        self.stream.sock.get_mut().is_open()
    }

    fn is_tls(&self) -> bool {
        true
    }
}
