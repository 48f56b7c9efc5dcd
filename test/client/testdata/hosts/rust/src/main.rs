//! A program that has HTTP clients and TLS of its own.

use rustls::crypto::CryptoProvider;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let client = cloudlicenses::Client::from_env("davinci-configurator-se")?;
    let lease = client.checkout("alice@mercedes.com")?;
    assert!(CryptoProvider::get_default().is_none(), "the crate has chosen the program's provider");

    // These two choose a provider themselves.
    let health = std::env::var("LICENSE_SERVER_URL")? + "/healthz";
    reqwest::blocking::get(&health)?.error_for_status()?;
    let ca = CertificateDer::from_pem_file(std::env::var("CA_FILE")?)?;
    let roots = [ureq::tls::Certificate::from_der(&ca).to_owned()];
    let tls = ureq::tls::TlsConfig::builder().root_certs(roots.into()).build();
    ureq::Agent::config_builder().tls_config(tls).build().new_agent().get(&health).call()?;

    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    #[allow(deprecated)]
    let _ = rustls::ClientConfig::builder();

    println!("Unchanged after {}", lease.id());
    Ok(lease.give_back()?)
}
