//! The settings file, and the way through a proxy.

use super::*;
use crate::config::resolve;
use crate::connect::Dialer;
use crate::http::Http;
use crate::proxy::Proxy;
use crate::route::Base;

fn settings_file() -> (Folder, PathBuf) {
    let folder = Folder::new();
    fs::create_dir(&folder.0).unwrap();
    let path = folder.0.join("license.json");
    (folder, path)
}

#[test]
fn a_settings_file_may_have_a_mark_and_owns_the_notes_of_its_key() {
    let (_folder, path) = settings_file();
    let text = format!(
        "\u{feff}{}",
        json!({ "license_server": { "url": "http://a.localhost", "api_key": KEY } })
    );
    for bytes in [text.encode_utf16().flat_map(u16::to_be_bytes).collect(), text.into_bytes()] {
        fs::write(&path, bytes).unwrap();
        let (url, key) = resolve(None, None, Some(&path)).unwrap();
        assert_eq!(url, "http://a.localhost");
        assert_eq!(key.authorization(), format!("Bearer {KEY}"));
        assert_eq!(key.owner_of_notes, path.to_str().unwrap());
    }
    let (_, given) = resolve(None, Some("clsk_given"), Some(&path)).unwrap();
    assert_eq!(given.owner_of_notes, "clsk_given");
    assert!(!given.replace(&given.authorization()));
}

#[test]
fn a_wrong_settings_file_is_named_without_its_key() {
    let (_folder, path) = settings_file();
    fs::write(&path, json!({ "license_server": KEY }).to_string()).unwrap();
    let shown = Client::builder().config_file(&path).build().unwrap_err().to_string();
    assert!(shown.contains("license.json: it has no url") && !shown.contains("secret"), "{shown}");
}

#[test]
fn a_proxy_gets_the_whole_url_of_each_request_without_tls() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let base = Base::parse(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
    let proxy = thread::spawn(move || {
        let (mut connection, _) = listener.accept().unwrap();
        let mut lines = BufReader::new(connection.try_clone().unwrap()).lines().map(Result::unwrap);
        [(); 2].map(|()| {
            let head: Vec<_> = lines.by_ref().take_while(|line| !line.is_empty()).collect();
            connection
                .write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 11\r\n\r\n{\"keys\":[]}")
                .unwrap();
            head[0].clone()
        })
    });
    let (url, key) = resolve(Some("http://acme.test:8080"), Some(KEY), None).unwrap();
    let home = Base::parse(&url).unwrap();
    let dialer = Dialer {
        tls: None,
        home: home.clone(),
        proxy: Some(Proxy { base, login: None }),
        addresses: Default::default(),
    };
    let http = Http::new(Default::default(), key, dialer);
    for _ in 0..2 {
        assert!(http.send(&home, &Request::of(&[&Operation::keys()]), PATIENCE).results.is_ok());
    }
    assert_eq!(
        proxy.join().unwrap(),
        ["GET http://acme.test:8080/.well-known/jwks.json HTTP/1.1"; 2]
    );
}
