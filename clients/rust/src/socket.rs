//! TCP on which nothing takes longer than a deadline.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

/// With more, an address that drops packets would use up a whole attempt. A tunnel and a TLS
/// handshake may: proxies that inspect TLS take their time.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// A socket, or TLS on a stream.
pub(crate) trait Stream: Read + Write + Send {
    fn socket(&mut self) -> &mut Socket;
}

pub(crate) struct Socket {
    tcp: TcpStream,
    pub address: SocketAddr,
    pub deadline: Instant,
}

impl Socket {
    pub fn connect(address: SocketAddr, deadline: Instant) -> io::Result<Self> {
        let tcp = TcpStream::connect_timeout(&address, left(deadline)?.min(CONNECT_TIMEOUT))?;
        tcp.set_nodelay(true)?;
        Ok(Self { tcp, address, deadline })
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
