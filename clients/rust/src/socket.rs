//! TCP on which nothing takes longer than a deadline.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream, ToSocketAddrs};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use crate::engine::spawn;
use crate::route::{Base, is_loopback_name};

/// A socket, or TLS on a stream.
pub(crate) trait Stream: Read + Write + Send {
    fn socket(&mut self) -> &mut Socket;
}

pub(crate) struct Socket {
    tcp: TcpStream,
    pub deadline: Instant,
}

impl Socket {
    pub fn connect(peer: &Base, deadline: Instant) -> io::Result<Self> {
        let addresses = resolve(peer, deadline)?;
        let mut failure = io::Error::other("its name is not known");
        for (tried, address) in addresses.iter().enumerate() {
            // An address that drops packets leaves time for the others.
            let shares = if tried + 1 < addresses.len() { 2 } else { 1 };
            match TcpStream::connect_timeout(address, left(deadline)? / shares) {
                Ok(tcp) => return tcp.set_nodelay(true).map(|()| Self { tcp, deadline }),
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    /// Whether the peer has neither closed nor sent anything.
    pub fn is_quiet(&self) -> bool {
        let nothing = |error: io::Error| error.kind() == ErrorKind::WouldBlock;
        self.tcp.set_nonblocking(true).is_ok()
            && self.tcp.peek(&mut [0]).is_err_and(nothing)
            && self.tcp.set_nonblocking(false).is_ok()
    }

    /// With a timeout, any signal of the program interrupts a call. Unix reports a timeout as `WouldBlock`.
    fn in_time(
        &mut self,
        mut call: impl FnMut(&mut TcpStream, Duration) -> io::Result<usize>,
    ) -> io::Result<usize> {
        loop {
            match call(&mut self.tcp, left(self.deadline)?) {
                Err(e) if matches!(e.kind(), ErrorKind::Interrupted | ErrorKind::WouldBlock) => {}
                result => return result,
            }
        }
    }
}

impl Stream for Socket {
    fn socket(&mut self) -> &mut Socket {
        self
    }
}

impl Read for Socket {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.in_time(|tcp, left| tcp.set_read_timeout(Some(left)).and_then(|()| tcp.read(into)))
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.in_time(|tcp, left| tcp.set_write_timeout(Some(left)).and_then(|()| tcp.write(bytes)))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(crate) fn left(deadline: Instant) -> io::Result<Duration> {
    let left = deadline.saturating_duration_since(Instant::now());
    if left.is_zero() { Err(ErrorKind::TimedOut.into()) } else { Ok(left) }
}

fn resolve(peer: &Base, deadline: Instant) -> io::Result<Vec<SocketAddr>> {
    let (host, port) = (peer.host().to_owned(), peer.port());
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![(address, port).into()]);
    }
    // Many resolvers know only "localhost" itself.
    if is_loopback_name(&host) {
        return Ok(vec![(Ipv4Addr::LOCALHOST, port).into(), (Ipv6Addr::LOCALHOST, port).into()]);
    }
    // The system's resolver has no timeout.
    let (tell, told) = mpsc::channel();
    spawn("cloudlicenses-dns", move || drop(tell.send((host, port).to_socket_addrs())))?;
    Ok(told.recv_timeout(left(deadline)?).map_err(|_| ErrorKind::TimedOut)??.collect())
}
