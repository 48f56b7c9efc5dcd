//! Which node an attempt goes to.

use std::collections::HashMap;
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use hyper::http::uri::Authority;

/// How long hints at an address that failed are ignored: this machine may have no way to it.
const AVOID_FOR: Duration = Duration::from_secs(30);
const AVOID_MOST: usize = 64;

/// The URL of a server: a scheme, a host and a port.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Base {
    pub tls: bool,
    pub authority: Authority,
}

impl Base {
    /// The error says what is wanted instead.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        const WANT: &str = "want https://<tenant>.<domain>, or http:// for a server without TLS";
        let (scheme, rest) = text.split_once("://").ok_or(WANT)?;
        let tls = scheme.eq_ignore_ascii_case("https");
        if !tls && !scheme.eq_ignore_ascii_case("http") {
            return Err(WANT);
        }
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        if rest.contains(['/', '?', '#', '@']) {
            return Err("want a scheme, a host and a port, and nothing else");
        }
        let authority: Authority = rest.parse().map_err(|_| WANT)?;
        if authority.host().is_empty() || (authority.host() != rest && authority.port().is_none()) {
            return Err(WANT);
        }
        Ok(Self { tls, authority })
    }

    /// Returns the host, without the brackets of an IPv6 address.
    pub fn host(&self) -> &str {
        self.authority.host().trim_matches(['[', ']'])
    }

    pub fn port(&self) -> u16 {
        self.authority.port_u16().unwrap_or(if self.tls { 443 } else { 80 })
    }

    pub fn host_and_port(&self) -> String {
        format!("{}:{}", self.authority.host(), self.port())
    }

    pub fn address(&self) -> Option<IpAddr> {
        self.host().parse().ok().map(|address: IpAddr| address.to_canonical())
    }

    pub fn is_loopback(&self) -> bool {
        is_loopback_name(self.host()) || self.address().is_some_and(|ip| ip.is_loopback())
    }
}

impl fmt::Display for Base {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", if self.tls { "https" } else { "http" }, self.authority)
    }
}

/// Whether RFC 6761 (6.3) reserves a name for loopback.
pub(crate) fn is_loopback_name(host: &str) -> bool {
    let last_label = host.strip_suffix('.').unwrap_or(host).rsplit('.').next();
    last_label.is_some_and(|label| label.eq_ignore_ascii_case("localhost"))
}

#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub base: Base,
    /// The address came from a response, not from the settings.
    pub hinted: bool,
}

/// Sends writes to the leader while one is known, and all else to the server's URL or, when that
/// fails, to the endpoints in turn.
pub(crate) struct Router {
    /// The server's URL, then the endpoints.
    homes: Vec<Base>,
    current: usize,
    follow_hints: bool,
    leader: Option<Base>,
    avoid_until: HashMap<Base, Duration>,
}

impl Router {
    pub fn new(homes: Vec<Base>, follow_hints: bool) -> Self {
        Self { homes, current: 0, follow_hints, leader: None, avoid_until: HashMap::new() }
    }

    pub fn homes(&self) -> usize {
        self.homes.len()
    }

    pub fn pick(&self, write: bool) -> Target {
        match &self.leader {
            Some(leader) if write => Target { base: leader.clone(), hinted: true },
            _ => Target { base: self.homes[self.current].clone(), hinted: false },
        }
    }

    /// Records that a target did not answer as a license server does.
    pub fn failed(&mut self, target: &Target, now: Duration) {
        if target.hinted {
            self.unsettled(target);
            self.avoid_until.retain(|_, until| now < *until);
            if self.avoid_until.len() < AVOID_MOST {
                self.avoid_until.insert(target.base.clone(), now + AVOID_FOR);
            }
        } else if target.base == self.homes[self.current] {
            self.current = (self.current + 1) % self.homes.len();
        }
    }

    /// Records that a target answered, but not as the leader.
    pub fn unsettled(&mut self, target: &Target) {
        self.leader.take_if(|leader| target.hinted && *leader == target.base);
    }

    /// Takes a hint, unless it would lead the API key out of TLS or, without TLS, from a remote
    /// server to whatever listens on this machine.
    pub fn learn(&mut self, hint: &str, now: Duration) {
        let Ok(leader) = Base::parse(hint) else { return };
        let home = &self.homes[0];
        let unusable = leader.tls != home.tls
            || leader.address().is_some_and(|ip| ip.is_unspecified())
            || (!leader.tls && leader.is_loopback() && !home.is_loopback())
            || self.avoid_until.get(&leader).is_some_and(|until| now < *until);
        if self.follow_hints && !unusable {
            self.leader = Some(leader);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hints_are_followed_only_where_the_key_is_safe() {
        for (home, hint, followed) in [
            ("https://a.example", "https://192.0.2.1:8443/", true),
            ("https://a.example", "http://192.0.2.1", false),
            ("https://a.example", "https://user@192.0.2.1", false),
            ("https://a.example", "https://192.0.2.1/path", false),
            ("https://a.example", "https://[::]:1", false),
            ("http://a.example", "http://127.0.0.1:1", false),
            ("http://a.example", "http://[::ffff:127.0.0.1]:1", false),
            ("http://a.example", "http://b.LOCALHOST.:1", false),
            ("http://a.localhost", "http://127.0.0.1:1", true),
        ] {
            let mut router = Router::new(vec![Base::parse(home).unwrap()], true);
            router.learn(hint, Duration::ZERO);
            assert_eq!(router.pick(true).hinted, followed, "{home} {hint}");
            assert!(!router.pick(false).hinted);
        }
    }

    #[test]
    fn a_leader_that_failed_is_avoided_for_a_while() {
        let mut router = Router::new(vec![Base::parse("https://a.example").unwrap()], true);
        router.learn("https://b.example", Duration::ZERO);
        router.failed(&router.pick(true), Duration::ZERO);
        router.learn("https://b.example", AVOID_FOR / 2);
        assert!(!router.pick(true).hinted);
        router.learn("https://b.example", AVOID_FOR);
        assert!(router.pick(true).hinted);
    }
}
