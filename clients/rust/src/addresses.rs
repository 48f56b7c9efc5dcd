//! Finds, among the addresses of a name, one that answers.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs};
use std::sync::{Mutex, mpsc};
use std::time::{Duration, Instant};

use crate::engine::spawn;
use crate::promise::lock;
use crate::route::{Base, is_loopback_name};
use crate::socket::{CONNECT_TIMEOUT, Socket, left};

/// How long an address has before the next is tried beside it (RFC 8305, 5). It doesn't apply to
/// the TLS handshake: a node that is short of processor time lets that wait, and a second one would
/// add to the shortage. A frozen node costs one attempt.
const HEAD_START: Duration = Duration::from_millis(500);
const MOST_FAILED: usize = 256;

/// Looks a name up. Nothing is cached here, so each connection follows a name that has moved.
pub(crate) fn resolve(peer: &Base, deadline: Instant) -> io::Result<Vec<SocketAddr>> {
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
    let found = told.recv_timeout(left(deadline)?.min(CONNECT_TIMEOUT));
    Ok(found.map_err(|_| ErrorKind::TimedOut)??.collect())
}

/// The addresses that have failed, the latest last.
#[derive(Default)]
pub(crate) struct Addresses(Mutex<Vec<SocketAddr>>);

impl Addresses {
    /// Has all other addresses of its name tried before this one.
    pub fn put_last(&self, address: SocketAddr) {
        let mut failed = lock(&self.0);
        failed.retain(|other| *other != address);
        failed.push(address);
        if failed.len() > MOST_FAILED {
            failed.remove(0);
        }
    }

    /// Returns the first connection on which `greet` succeeds. Each address is tried once the one
    /// before has failed or had its head start, and one is greeted at a time.
    pub fn connect<T>(
        &self,
        mut addresses: Vec<SocketAddr>,
        deadline: Instant,
        mut greet: impl FnMut(Socket) -> io::Result<T>,
    ) -> io::Result<T> {
        let failed = lock(&self.0).clone();
        addresses.sort_by_key(|address| failed.iter().position(|other| other == address));
        let (mut untried, mut under_way) = (addresses.into_iter(), Vec::new());
        let (mut unreached, mut rebuffed) = (io::Error::other("its name is not known"), None);
        let (tell, told) = mpsc::channel();
        while untried.len() + under_way.len() > 0 {
            let Ok(time) = left(deadline) else {
                unreached = ErrorKind::TimedOut.into();
                break;
            };
            if let Some(address) = untried.next() {
                let tell = tell.clone();
                spawn("cloudlicenses-connect", move || {
                    let _ = tell.send((address, Socket::connect(address, deadline)));
                })?;
                under_way.push(address);
            }
            let Ok((address, reached)) = told.recv_timeout(time.min(HEAD_START)) else {
                under_way.iter().for_each(|slow| self.put_last(*slow));
                continue;
            };
            match reached.map(&mut greet) {
                Ok(Ok(connection)) => {
                    lock(&self.0).retain(|other| *other != address);
                    return Ok(connection);
                }
                Ok(Err(error)) => rebuffed = Some(error),
                Err(error) => unreached = error,
            }
            under_way.retain(|other| *other != address);
            self.put_last(address);
        }
        // A wrong certificate says more than that nobody listens at another address.
        Err(rebuffed.unwrap_or(unreached))
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    const PATIENCE: Duration = Duration::from_secs(60);
    /// Nothing can listen there.
    const DOWN: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

    /// Listeners that accept connections, and say nothing.
    fn listen<const N: usize>() -> ([TcpListener; N], Vec<SocketAddr>) {
        let listeners = [(); N].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = listeners.iter().map(|one| one.local_addr().unwrap()).collect();
        (listeners, addresses)
    }

    #[test]
    fn a_slow_handshake_is_the_only_one() {
        let (_listeners, all) = listen::<3>();
        let mut greeted = Vec::new();
        let greet = |socket: Socket| {
            greeted.push(socket.address);
            std::thread::sleep(2 * HEAD_START);
            Ok(socket.address)
        };
        let chosen = Addresses::default().connect(all, Instant::now() + PATIENCE, greet).unwrap();
        assert_eq!(greeted, [chosen]);
    }

    #[test]
    fn addresses_that_are_down_or_frozen_go_last() {
        let (_listeners, all) = listen::<2>();
        let (addresses, up) = (Addresses::default(), all[1]);
        let greet = |socket: Socket| {
            if socket.address == up { Ok(up) } else { Err(ErrorKind::TimedOut.into()) }
        };
        let name = [&[DOWN], &all[..]].concat();
        assert_eq!(addresses.connect(name, Instant::now() + PATIENCE, greet).unwrap(), up);
        assert_eq!(*lock(&addresses.0), [DOWN, all[0]]);
    }

    #[test]
    fn a_failed_handshake_is_reported_before_an_address_that_is_down() {
        let (_listeners, all) = listen::<1>();
        for name in [vec![DOWN, all[0]], vec![all[0], DOWN]] {
            let greet = |_| Err::<(), _>(io::Error::other("a wrong certificate"));
            let error = Addresses::default().connect(name, Instant::now() + PATIENCE, greet);
            assert_eq!(error.unwrap_err().to_string(), "a wrong certificate");
        }
    }
}
