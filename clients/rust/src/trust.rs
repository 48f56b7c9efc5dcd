//! The CAs that a server's certificate may come from.

use std::path::Path;
use std::sync::Arc;
use std::{env, fmt, iter};

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    CertificateError, DigitallySignedStruct, Error, OtherError, RootCertStore, SignatureScheme,
};

use crate::config::read_text;
use crate::machine;

type Certificates = Vec<CertificateDer<'static>>;
type Verifier = Arc<dyn ServerCertVerifier>;

pub(crate) fn certificates(what: &str, file: &Path) -> Result<Certificates, String> {
    let unusable = |why: &dyn fmt::Display| format!("{what} {}: {why}", file.display());
    let text = read_text(file).map_err(|error| unusable(&error))?;
    match CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>() {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => Err(format!("{what} {} has no certificate in PEM", file.display())),
        Err(error) => Err(unusable(&error)),
    }
}

/// Verifies as rustls or Windows does, and says what to do about a CA that neither knows.
#[derive(Debug)]
pub(crate) struct Trust {
    /// Knows all CAs that are in files or in the system's list.
    listed: Verifier,
    /// Windows, and the CAs of the environment, for which it need not be asked.
    system: Option<(Verifier, Option<Verifier>)>,
    advice: String,
}

impl Trust {
    /// Trusts the program's CAs, or else those of the system and of the environment.
    pub fn new(own: Option<Certificates>, provider: Arc<CryptoProvider>) -> Result<Self, String> {
        let only_own = "the program trusts only its own CA file, and not SSL_CERT_FILE";
        let verifier = |roots| {
            let mut store = RootCertStore::empty();
            store.add_parsable_certificates(roots);
            let builder =
                WebPkiServerVerifier::builder_with_provider(store.into(), provider.clone());
            builder.build().ok().map(|verifier| verifier as Verifier)
        };
        let system = if own.is_none() { system_verifier(&provider) } else { None };
        let (named, others, advice) =
            own.map_or_else(of_this_machine, |own| (own, Vec::new(), only_own.into()));
        let system = system.map(|system| (system, verifier(named.clone())));
        let listed = verifier([named, others].concat())
            .ok_or_else(|| format!("there is no CA certificate to trust: {advice}"))?;
        Ok(Self { listed, system, advice })
    }
}

/// Windows fetches most public roots only when it is asked to verify, so its list would not do.
#[cfg(windows)]
fn system_verifier(provider: &Arc<CryptoProvider>) -> Option<Verifier> {
    Some(Arc::new(rustls_platform_verifier::Verifier::new(provider.clone()).ok()?))
}

#[cfg(not(windows))]
fn system_verifier(_: &Arc<CryptoProvider>) -> Option<Verifier> {
    None
}

/// Returns the CAs that the environment names, the system's, and the advice for an unknown one.
fn of_this_machine() -> (Certificates, Certificates, String) {
    let found = rustls_native_certs::load_native_certs().certs;
    // With either variable, that call leaves the system's out.
    let (mut named, system) = match env::var_os("SSL_CERT_FILE").or(env::var_os("SSL_CERT_DIR")) {
        Some(_) => (found, of_system()),
        None => (Vec::new(), found),
    };
    let mut advice =
        "set SSL_CERT_FILE to the certificate of the cluster's own CA, or of the proxy's"
            .to_owned();
    match machine::variable("SSL_CERT_FILE").map(|file| certificates("its file", &file)) {
        Some(Ok(more)) => named.extend(more),
        Some(Err(why)) => advice += &format!(" ({why})"), // the system's may do
        None => {}
    }
    (named, system, advice)
}

#[cfg(all(unix, not(target_os = "macos")))]
fn of_system() -> Certificates {
    let load = |dir| rustls_native_certs::load_certs_from_paths(None, Some(dir)).certs;
    openssl_probe::candidate_cert_dirs().flat_map(load).collect()
}

#[cfg(windows)]
fn of_system() -> Certificates {
    use schannel::cert_context::{CertContext, ValidUses};
    const SERVER_AUTHENTICATION: &str = "1.3.6.1.5.5.7.3.1";
    let serves = |root: &CertContext| match root.valid_uses() {
        Ok(ValidUses::Oids(uses)) => uses.iter().any(|oid| oid == SERVER_AUTHENTICATION),
        all => all.is_ok(),
    };
    // The user's store includes the machine's.
    let store = schannel::cert_store::CertStore::open_current_user("ROOT");
    let roots = store.iter().flat_map(|store| store.certs()).filter(serves);
    roots
        .filter(|root| root.is_time_valid().unwrap_or(false))
        .map(|root| root.to_der().to_vec().into())
        .collect()
}

#[cfg(target_os = "macos")]
fn of_system() -> Certificates {
    use security_framework::trust_settings::TrustSettingsForCertificate::{TrustAsRoot, TrustRoot};
    use security_framework::trust_settings::{Domain, TrustSettings};
    let mut roots = std::collections::HashSet::new();
    // A later domain has the last word.
    for settings in [Domain::System, Domain::Admin, Domain::User].map(TrustSettings::new) {
        for root in settings.iter().into_iter().flatten() {
            match settings.tls_trust_settings_for_certificate(&root) {
                Ok(None | Some(TrustRoot | TrustAsRoot)) => roots.insert(root.to_der()),
                _ => roots.remove(&root.to_der()),
            };
        }
    }
    roots.into_iter().map(Into::into).collect()
}

/// The text for a certificate of an unknown CA.
#[derive(Debug)]
pub(crate) struct UnknownCa(String);

impl UnknownCa {
    pub fn within(error: &Error) -> Option<&Self> {
        match error {
            Error::InvalidCertificate(CertificateError::Other(OtherError(inner))) => {
                inner.downcast_ref()
            }
            _ => None,
        }
    }
}

impl fmt::Display for UnknownCa {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for UnknownCa {}

impl ServerCertVerifier for Trust {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let ask = |verifier: &Verifier| verifier.verify_server_cert(leaf, chain, name, ocsp, now);
        let verdict = match &self.system {
            Some((system, named)) if named.as_ref().is_none_or(|named| ask(named).is_err()) => {
                match ask(system) {
                    Err(fault) if has_code(&fault, REVOCATION_FAILURE) => ask(&self.listed),
                    // It may be a CA of the environment, and the certificate have another fault.
                    Err(fault) if is_unknown_ca(&fault) => ask(&self.listed).and(Err(fault)),
                    verdict => verdict,
                }
            }
            _ => ask(&self.listed),
        };
        if !verdict.as_ref().is_err_and(is_unknown_ca) {
            return verdict;
        }
        let issuer = issuer(chain.last().unwrap_or(leaf)).unwrap_or_default();
        let why = format!("its certificate is of the unknown CA {issuer:?}: {}", self.advice);
        Err(CertificateError::Other(OtherError(Arc::new(UnknownCa(why)))).into())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.listed.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.listed.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.listed.supported_verify_schemes()
    }
}

/// Wine gives this in place of a verdict. Windows itself is told to go on.
const REVOCATION_FAILURE: u32 = 0x800B_010E;
const CHAINING: u32 = 0x800B_010A;
const CERT_SIGNATURE: u32 = 0x8009_6004;

/// These errors of Windows reach us only as text.
fn has_code(fault: &Error, code: u32) -> bool {
    fault.to_string().contains(&format!("(os error {})", code as i32))
}

/// A bad signature is what a CA gets that only has the name of a known one.
fn is_unknown_ca(fault: &Error) -> bool {
    use CertificateError::{BadSignature, UnknownIssuer};
    matches!(fault, Error::InvalidCertificate(UnknownIssuer | BadSignature))
        || has_code(fault, CHAINING)
        || has_code(fault, CERT_SIGNATURE)
}

/// Returns the parts of the issuer's name (RFC 5280, 4.1), for a message.
fn issuer(certificate: &[u8]) -> Option<String> {
    const SEQUENCE: u8 = 0x30;
    let (_, signed) = elements(elements(certificate).next()?.1).next()?;
    // The first sequence is the signature's algorithm.
    let (_, name) = elements(signed).filter(|(tag, _)| *tag == SEQUENCE).nth(1)?;
    let pairs = elements(name).flat_map(|(_, set)| elements(set));
    let values = pairs.filter_map(|(_, pair)| elements(pair).nth(1));
    Some(values.map(|(_, text)| String::from_utf8_lossy(text)).collect::<Vec<_>>().join(", "))
}

/// Returns the tag and content of each DER element, up to the first that is malformed.
fn elements(mut der: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    iter::from_fn(move || {
        let (tag, length, rest) = match *der {
            [tag, length @ ..=0x7f, ref rest @ ..] | [tag, 0x81, length, ref rest @ ..] => {
                (tag, length.into(), rest)
            }
            [tag, 0x82, high, low, ref rest @ ..] => (tag, u16::from_be_bytes([high, low]), rest),
            _ => return None,
        };
        let content;
        (content, der) = rest.split_at_checked(length.into())?;
        Some((tag, content))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----
MIIBKzCB3qADAgECAgEBMAUGAytlcDAnMQ0wCwYDVQQKDARDb3JwMRYwFAYDVQQD
DA1JbnNwZWN0aW9uIENBMB4XDTI2MTIyOTIzMzYzNVoXDTI3MDEyODIzMzYzNVow
JzENMAsGA1UECgwEQ29ycDEWMBQGA1UEAwwNSW5zcGVjdGlvbiBDQTAqMAUGAytl
cAMhAOn5UpSM54UEcgakAR5lv6+mnu/0GD7WTXX1c+a+ZJIOoy8wLTAMBgNVHRME
BTADAQH/MB0GA1UdDgQWBBS0dcAceoCnvfbKvpjKGj5xh9eK4jAFBgMrZXADQQCA
fUqQJPVsaPmdUM0p+9ZpRy95J5Cmp0VSPLn6hrOKC9vRvzDJgA7U1mqtJlGJh13p
5tnPYt+NETbAeTPxaZUO
-----END CERTIFICATE-----";

    #[test]
    fn names_the_issuer_of_a_whole_certificate() {
        let der = CertificateDer::from_pem_slice(CERTIFICATE.as_bytes()).unwrap();
        assert_eq!(issuer(&der).as_deref(), Some("Corp, Inspection CA"));
        assert!((0..der.len()).all(|length| issuer(&der[..length]).is_none()));
    }
}
