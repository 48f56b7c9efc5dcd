//! The files by which a later checkout continues the use that a lost lease has paid for.
//!
//! Each is empty, lies beside the lease files, and is named `<prefix>-<kind>-<lease ID>.lost`. A
//! checkout claims one by locking it. Clients in other languages share them. Errors are ignored.

use std::collections::HashMap;
use std::fs::{self, DirEntry, OpenOptions};
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use ring::digest::{SHA256, digest};

use crate::lease_file::{Locked, create_folder};
use crate::{Code, Error, machine, random};

const SUFFIX: &str = ".lost";
/// How long the server remembers a lease that has ended.
const FORGET_AFTER: Duration = Duration::from_secs(24 * 3600);
/// Further claims keep only this client's checkouts apart. Each lock takes a descriptor, and a
/// thousand checkouts at once would leave none for their connections.
const MOST_LOCKS: usize = 128;

/// Returns the kind of a checkout: a tag of its product and user, a hyphen, and its count.
pub(crate) fn kind_of(product_id: &str, user: &str, count: u32) -> String {
    let sum = digest(&SHA256, format!("{product_id}\n{user}").as_bytes());
    format!("{}-{count}", machine::hex(&sum.as_ref()[..8]))
}

fn tag_of(kind: &str) -> &str {
    kind.split_once('-').map_or(kind, |(tag, _)| tag)
}

struct Lost {
    kind: String,
    lease_id: String,
    path: PathBuf,
}

/// A lost lease that one checkout has to itself. Dropping this leaves it to the next.
pub(crate) struct Continuation {
    lost: Arc<Lost>,
    /// With its share of `LostLeases::locks`.
    file: Option<(Locked, Arc<()>)>,
    refused: bool,
}

impl Continuation {
    pub fn lease_id(&self) -> &str {
        &self.lost.lease_id
    }

    /// Returns a new idempotency key that names the lost lease, unless one has been refused.
    pub fn key(&self) -> Option<String> {
        (!self.refused).then(|| format!("replaces:{}:0:{}", self.lease_id(), random::uuid()))
    }

    /// Returns true, once, if `error` is how a server or agent of 1.1.0 refuses such a key.
    pub fn falls_back(&mut self, error: &Error) -> bool {
        matches!(error.code(), Some(Code::LeaseReleased | Code::InvalidField))
            && !std::mem::replace(&mut self.refused, true)
    }
}

impl Drop for Continuation {
    fn drop(&mut self) {
        if let Some((file, _)) = self.file.take() {
            file.unlock();
        }
    }
}

pub(crate) struct LostLeases {
    /// `None`: keep no files.
    dir: Option<PathBuf>,
    prefix: String,
    /// By tag, the oldest first. One that has a second owner is claimed.
    known: HashMap<String, Vec<Arc<Lost>>>,
    /// Has a further owner for each lock that is held.
    locks: Arc<()>,
}

impl LostLeases {
    pub fn new(dir: Option<PathBuf>, prefix: String) -> Self {
        Self { dir, prefix, known: HashMap::new(), locks: Arc::default() }
    }

    /// Makes a lease's file, unless it has one.
    pub fn add(&mut self, kind: &str, lease_id: &str) {
        let lost = self.named(&format!("{}{kind}-{lease_id}{SUFFIX}", self.prefix));
        let (Some(dir), Some(lost)) = (&self.dir, lost.filter(|lost| lost.kind == kind)) else {
            return;
        };
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let _ = create_folder(dir);
        let _ = options.write(true).create_new(true).open(&lost.path);
        self.know(lost);
    }

    /// Knows from now on the files of its prefix among these, and deletes old ones of any.
    pub fn list(&mut self, entries: &[DirEntry]) {
        let mut found: Vec<_> = entries.iter().filter_map(|entry| self.look_at(entry)).collect();
        found.sort_by_key(|(made, _)| *made);
        self.known.clear();
        found.into_iter().for_each(|(_, lost)| self.know(lost));
    }

    fn look_at(&self, entry: &DirEntry) -> Option<(SystemTime, Lost)> {
        let name = entry.file_name().into_string().ok().filter(|name| name.ends_with(SUFFIX))?;
        let made = entry.metadata().ok()?.modified().ok()?;
        if made.elapsed().is_ok_and(|age| age > FORGET_AFTER) {
            Locked::existing(entry.path()).ok()?.discard();
            return None;
        }
        Some((made, self.named(&name)?))
    }

    /// Reads a file's name. Its parts become a path and a header, so they must be plain.
    fn named(&self, name: &str) -> Option<Lost> {
        let parts = name.strip_prefix(&self.prefix)?.strip_suffix(SUFFIX)?;
        let (tag, rest) = parts.split_once('-')?;
        let (count, id) = rest.split_once('-')?;
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
        let path = self.dir.as_ref()?.join(name);
        (parts.bytes().all(is_plain) && (1..=64).contains(&id.len())).then(|| Lost {
            kind: format!("{tag}-{count}"),
            lease_id: id.to_owned(),
            path,
        })
    }

    fn know(&mut self, lost: Lost) {
        self.known.entry(tag_of(&lost.kind).to_owned()).or_default().push(Arc::new(lost));
    }

    /// Claims the newest lease of this kind that is free, or else the newest with its tag.
    pub fn claim(&mut self, kind: &str) -> Option<Continuation> {
        self.claim_if(kind, |_| true)
    }

    /// Claims the lease that a caller's key names, as that of an unfinished checkout's error may.
    pub fn claim_named(&mut self, kind: &str, key: &str) -> Option<Continuation> {
        let (lease_id, _) = key.strip_prefix("replaces:")?.split_once(':')?;
        self.claim_if(kind, |lost| lost.lease_id == lease_id)
    }

    fn claim_if(&mut self, kind: &str, fits: impl Fn(&Lost) -> bool) -> Option<Continuation> {
        let known = self.known.get_mut(tag_of(kind))?;
        for same_count in [true, false] {
            for index in (0..known.len()).rev() {
                let lost = &known[index];
                if Arc::strong_count(lost) > 1 || (lost.kind == kind) != same_count || !fits(lost) {
                    continue;
                }
                match Locked::existing(lost.path.clone()) {
                    Ok(file) => {
                        let has_room = Arc::strong_count(&self.locks) <= MOST_LOCKS;
                        let file = has_room.then(|| (file, self.locks.clone()));
                        return Some(Continuation { lost: lost.clone(), file, refused: false });
                    }
                    Err(error) if error.kind() == ErrorKind::NotFound => drop(known.remove(index)),
                    Err(_) => {}
                }
            }
        }
        None
    }

    /// Deletes the file of a checkout that has been granted.
    pub fn remove(&mut self, mut claimed: Continuation) {
        if let Some(known) = self.known.get_mut(tag_of(&claimed.lost.kind)) {
            known.retain(|lost| !Arc::ptr_eq(lost, &claimed.lost));
        }
        match claimed.file.take() {
            Some((file, _)) => file.discard(),
            None => drop(fs::remove_file(&claimed.lost.path)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Folder;

    #[test]
    fn many_claims_take_few_descriptors() {
        let folder = Folder::new();
        let mut lost = LostLeases::new(Some(folder.0.clone()), "prefix-".into());
        (0..2 * MOST_LOCKS).for_each(|n| lost.add("tag-1", &format!("lease-{n}")));
        let claims: Vec<_> = (0..3 * MOST_LOCKS).filter_map(|_| lost.claim("tag-1")).collect();
        assert_eq!(claims.len(), 2 * MOST_LOCKS);
        assert_eq!(claims.iter().filter(|claim| claim.file.is_some()).count(), MOST_LOCKS);
        claims.into_iter().for_each(|claim| lost.remove(claim));
        assert_eq!(fs::read_dir(&folder.0).unwrap().count(), 0);
    }
}
