//! The keys that the server signs tokens with.

use std::collections::HashMap;
use std::mem;
use std::time::Duration;

use super::calls::{Answer, Call};
use super::{Engine, Purpose};
use crate::Result;
use crate::promise::Promise;
use crate::verify::{PublicKey, unknown_key};
use crate::wire::{Operation, Reply};

/// While the server can be reached, a withdrawn key is trusted no longer than this.
const FRESH_FOR: Duration = Duration::from_secs(3600);
/// Limits the requests that tokens with made-up key IDs can cause.
const FETCH_PAUSE: Duration = Duration::from_secs(30);
/// Bounds a fetch while an older key can be used instead.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct KeySet {
    /// `None` until a fetch has succeeded.
    keys: Option<HashMap<String, PublicKey>>,
    fetched: Duration,
    tried: Duration,
    /// Those who share the fetch that is under way.
    waiting: Vec<(String, Promise<Result<PublicKey>>)>,
}

impl KeySet {
    fn get(&self, id: &str) -> Option<PublicKey> {
        self.keys.as_ref()?.get(id).copied()
    }
}

impl Engine {
    pub(super) fn find_key(&mut self, id: String, caller: Promise<Result<PublicKey>>) {
        let (set, now) = (&mut self.keys, self.now.total());
        let key = set.get(&id);
        let fresh = key.is_some() && now <= set.fetched + FRESH_FOR;
        if fresh || (set.keys.is_some() && now <= set.tried + FETCH_PAUSE) {
            return caller.keep(key.ok_or_else(|| unknown_key(&id)));
        }
        if set.waiting.is_empty() {
            let limit = if key.is_some() { REFRESH_TIMEOUT } else { self.settings.timeout };
            self.calls.start(Call::new(Operation::keys(), Purpose::Keys, self.now.awake + limit));
        }
        set.waiting.push((id, caller));
    }

    /// If the fetch has failed, the old keys stay in use.
    pub(super) fn fetched_keys(&mut self, result: Result<Answer>) {
        let set = &mut self.keys;
        set.tried = self.now.total();
        let failure = match result {
            Ok(Answer { reply: Reply::Keys(keys), .. }) => {
                (set.keys, set.fetched) = (Some(keys), set.tried);
                None
            }
            other => other.err(),
        };
        for (id, caller) in mem::take(&mut set.waiting) {
            let missing = || failure.clone().unwrap_or_else(|| unknown_key(&id));
            caller.keep(set.get(&id).ok_or_else(missing));
        }
    }
}
