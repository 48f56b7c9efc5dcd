//! Makes connections: directly or through a proxy, with TLS or without.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use rustls::client::{ResolvesClientCert, Resumption};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::sign::CertifiedKey;
use rustls::{ClientConfig, ClientConnection, SignatureScheme, StreamOwned};

use crate::addresses::{Addresses, resolve};
use crate::proxy::Proxy;
use crate::route::Base;
use crate::socket::{Socket, Stream};
use crate::trust::{Trust, UnknownCa, certificates};
use crate::tunnel;
use crate::wire::Failure;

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

/// Trusts `roots`, or else those of the system and the environment.
pub(crate) fn tls_config(
    roots: Option<Vec<CertificateDer<'static>>>,
    identity: Option<Identity>,
) -> Result<Arc<ClientConfig>, String> {
    let provider = Arc::new(provider());
    let config = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Trust::new(roots, provider)?));
    let mut config = match identity {
        Some(identity) => config.with_client_cert_resolver(Arc::new(identity)),
        None => config.with_no_client_auth(),
    };
    // A resumed session would go on with the certificate from before a renewal.
    config.resumption = Resumption::disabled();
    Ok(Arc::new(config))
}

/// It is hopeless if the name is unknown, the certificate invalid, or the server without TLS.
fn not_sent(peer: &str, error: &io::Error) -> Failure {
    use rustls::Error::{InvalidCertificate, InvalidMessage};
    let (why, hopeless) = match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(tls) => {
            let why = UnknownCa::within(tls).map_or_else(|| tls.to_string(), ToString::to_string);
            (why, matches!(tls, InvalidCertificate(_) | InvalidMessage(_)))
        }
        None if error.kind() == io::ErrorKind::TimedOut => ("no answer in time".into(), false),
        None => (error.to_string(), is_unknown_name(error)),
    };
    Failure::NotSent { why: format!("connecting to {peer}: {why}"), hopeless }
}

/// Only the text tells an unknown name from a resolver that is away: that of glibc and macOS, of
/// musl, of Windows.
fn is_unknown_name(error: &io::Error) -> bool {
    let text = error.to_string();
    ["not known", "does not resolve", "os error 11001"].iter().any(|words| text.contains(words))
}

pub(crate) struct Dialer {
    /// `None` if neither the server nor a proxy speaks TLS.
    pub tls: Option<Arc<ClientConfig>>,
    /// Every node's certificate must be for its host. A proxy is asked for no other node.
    pub home: Base,
    pub proxy: Option<Proxy>,
    pub addresses: Addresses,
}

impl Dialer {
    /// Nothing has been sent if this fails.
    pub fn connect(&self, node: &Base, deadline: Instant) -> Result<Box<dyn Stream>, Failure> {
        match &self.proxy {
            Some(proxy) => self.through(proxy, deadline),
            None => {
                let node = Base { authority: node.authority.clone(), tls: self.home.tls };
                self.direct(&node, self.home.host(), deadline)
                    .map_err(|error| not_sent(&node.to_string(), &error))
            }
        }
    }

    /// Requests without TLS go to the proxy itself, since few proxies allow them a tunnel. Only one
    /// address is asked for a tunnel, since each refused login may count against the user's account.
    fn through(&self, proxy: &Proxy, deadline: Instant) -> Result<Box<dyn Stream>, Failure> {
        let (home, name) = (&self.home, format!("the proxy {}", proxy.base.host_and_port()));
        let mut stream = self
            .direct(&proxy.base, proxy.base.host(), deadline)
            .map_err(|error| not_sent(&name, &error))?;
        if !home.tls {
            return Ok(stream);
        }
        let address = stream.socket().address;
        let failed = |peer: &str, error: io::Error| {
            self.addresses.put_last(address);
            not_sent(peer, &error)
        };
        let status =
            tunnel::open(&mut *stream, proxy, home).map_err(|error| failed(&name, error))?;
        if !status.is_success() {
            let status = status.as_u16();
            return Err(Failure::Proxy { why: proxy.refusal(status), status, passed_on: false });
        }
        encrypt(self.tls.clone(), stream, home.host())
            .map_err(|error| failed(&format!("{home} through {name}"), error))
    }

    /// With TLS, the peer's certificate must be for `name`.
    fn direct(&self, peer: &Base, name: &str, deadline: Instant) -> io::Result<Box<dyn Stream>> {
        self.addresses.connect(resolve(peer, deadline)?, deadline, |socket| {
            let socket: Box<dyn Stream> = Box::new(socket);
            if peer.tls { encrypt(self.tls.clone(), socket, name) } else { Ok(socket) }
        })
    }
}

fn encrypt(
    config: Option<Arc<ClientConfig>>,
    mut stream: Box<dyn Stream>,
    name: &str,
) -> io::Result<Box<dyn Stream>> {
    let config = config.ok_or_else(|| io::Error::other("TLS is not set up"))?;
    let name = ServerName::try_from(name.to_owned())
        .map_err(|_| io::Error::other("such a name is not known in TLS"))?;
    let mut session = ClientConnection::new(config, name).map_err(io::Error::other)?;
    session.complete_io(&mut stream)?;
    Ok(Box::new(StreamOwned::new(session, stream)))
}

impl Stream for StreamOwned<ClientConnection, Box<dyn Stream>> {
    fn socket(&mut self) -> &mut Socket {
        self.sock.socket()
    }
}
