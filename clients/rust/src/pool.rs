//! The connections that wait for the next request.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use crate::http::MOST_REQUESTS;
use crate::promise::lock;
use crate::route::Base;
use crate::socket::Stream;

/// Outlasts the usual pause between heartbeats, 80 to 100 s. Below the 120 s of the oldest servers,
/// so that no connection is used just as one closes it.
const IDLE_TIMEOUT: Duration = Duration::from_secs(110);

#[derive(Default)]
pub(crate) struct Pool(Mutex<State>);

#[derive(Default)]
struct State {
    /// The oldest first.
    idle: Vec<Idle>,
    last_reply: Option<Instant>,
}

struct Idle {
    to: Base,
    since: Instant,
    stream: Box<dyn Stream>,
}

impl Pool {
    pub fn take(&self, to: &Base) -> Option<Box<dyn Stream>> {
        let idle = &mut lock(&self.0).idle;
        idle.retain(|one| one.since.elapsed() < IDLE_TIMEOUT);
        while let Some(newest) = idle.iter().rposition(|one| one.to == *to) {
            let mut stream = idle.remove(newest).stream;
            if stream.socket().is_quiet() {
                return Some(stream);
            }
        }
        None
    }

    /// Records a reply, and keeps its connection if that is still open.
    pub fn answered(&self, to: &Base, open: Option<Box<dyn Stream>>) {
        let (mut state, now) = (lock(&self.0), Instant::now());
        state.last_reply = Some(now);
        state.idle.extend(open.map(|stream| Idle { to: to.clone(), since: now, stream }));
        if state.idle.len() > MOST_REQUESTS {
            state.idle.remove(0);
        }
    }

    /// Records a request that got no reply. A NAT drops all idle connections together, so they go
    /// too, unless another reply has arrived since it was `sent`.
    pub fn unanswered(&self, sent: Instant) {
        let mut state = lock(&self.0);
        if state.last_reply.is_none_or(|reply| reply <= sent) {
            state.idle.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;
    use crate::socket::Socket;

    #[test]
    fn idle_connections_outlive_an_unanswered_request_only_if_a_reply_came_since() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (pool, to) = (Pool::default(), Base::parse("http://acme.localhost").unwrap());
        let earlier = Instant::now();
        for _ in 0..2 {
            let socket = Socket::connect(listener.local_addr().unwrap(), earlier + IDLE_TIMEOUT);
            pool.answered(&to, Some(Box::new(socket.unwrap())));
        }
        pool.unanswered(earlier);
        assert!(pool.take(&to).is_some());
        pool.unanswered(Instant::now());
        assert!(pool.take(&to).is_none());
    }
}
