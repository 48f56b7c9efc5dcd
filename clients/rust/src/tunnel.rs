//! Asks a proxy for a tunnel.

use std::io;

use hyper::http::StatusCode;

use crate::proxy::Proxy;
use crate::route::Base;
use crate::socket::Stream;

const MOST_HEAD_BYTES: usize = 64 << 10;

/// Returns the proxy's answer, and reads nothing beyond it.
pub(crate) fn open(socket: &mut dyn Stream, proxy: &Proxy, to: &Base) -> io::Result<StatusCode> {
    let (to, version) = (to.host_and_port(), crate::VERSION);
    let login = proxy.login.as_ref().map(|login| format!("Proxy-Authorization: {login}\r\n"));
    let headers = format!(
        "Host: {to}\r\nUser-Agent: cloudlicenses-rust/{version}\r\n{}",
        login.unwrap_or_default()
    );
    socket.write_all(format!("CONNECT {to} HTTP/1.1\r\n{headers}\r\n").as_bytes())?;
    let not_http = || io::Error::other("it did not answer in HTTP");
    let mut head = Vec::new();
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        let mut byte = [0];
        if head.len() > MOST_HEAD_BYTES || socket.read(&mut byte)? == 0 {
            return Err(not_http());
        }
        head.extend(byte);
    }
    let status =
        head.strip_prefix(b"HTTP/").and_then(|line| line.split(u8::is_ascii_whitespace).nth(1));
    status.and_then(|status| StatusCode::from_bytes(status).ok()).ok_or_else(not_http)
}
