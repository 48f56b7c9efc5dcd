//! The file by which the next program frees the seats of one that crashed.
//!
//! It is named `<prefix>-<UUID>.leases`, and has a line `+<lease ID>` for each lease that began and
//! `-<lease ID>` for each that ended. Its process keeps it locked, and the system frees the lock
//! however the process ends. Clients in other languages share the folder and the format.
//!
//! Errors are ignored: without the file, those leases expire.

use std::collections::HashMap;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use ring::digest::{SHA256, digest};

use crate::{machine, random};

const SUFFIX: &str = ".leases";
/// The least size at which a file is written anew, with its live leases alone.
const LONG_BYTES: usize = 64 << 10;
/// When abandoned files about another server, key or machine are cleared away.
const FORGET_AFTER: Duration = Duration::from_secs(30 * 24 * 3600);

/// Creates a folder for this user alone, unless it is there.
pub(crate) fn create_folder(dir: &Path) -> io::Result<()> {
    let mut folder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut folder, 0o700);
    folder.recursive(true).create(dir)
}

/// A file that no other process can lock while this value lives.
pub(crate) struct Locked {
    file: File,
    path: PathBuf,
}

impl Locked {
    fn open(path: PathBuf, create: bool) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create_new(create);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        #[cfg(windows)]
        std::os::windows::fs::OpenOptionsExt::share_mode(&mut options, 0);
        let file = options.open(&path)?;
        #[cfg(unix)]
        if let Err(error) =
            rustix::fs::flock(&file, rustix::fs::FlockOperation::NonBlockingLockExclusive)
        {
            if create {
                Self { file, path }.discard();
            }
            return Err(error.into());
        }
        Ok(Self { file, path })
    }

    /// Creates a file that is locked as soon as others can see it under its prefix.
    fn create(dir: &Path, prefix: &str) -> io::Result<Self> {
        create_folder(dir)?;
        let name = random::uuid() + SUFFIX;
        let path = dir.join(format!("{prefix}{name}"));
        if cfg!(windows) {
            return Self::open(path, true);
        }
        let new = Self::open(dir.join(format!(".new-{name}")), true)?;
        if let Err(error) = fs::rename(&new.path, &path) {
            new.discard();
            return Err(error);
        }
        Ok(Self { path, ..new })
    }

    pub fn discard(self) {
        let removed = fs::remove_file(&self.path);
        drop(self.file);
        if removed.is_err() {
            // Windows deletes no file that is open.
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// Lease IDs, and the order in which they came.
#[derive(Default)]
struct Live {
    places: HashMap<String, u64>,
    count: u64,
}

impl Live {
    fn add(&mut self, id: &str) {
        self.count += 1;
        self.places.insert(id.to_owned(), self.count);
    }

    fn in_order(&self) -> Vec<String> {
        let mut ids: Vec<_> = self.places.keys().cloned().collect();
        ids.sort_by_cached_key(|id| self.places[id]);
        ids
    }
}

pub(crate) struct LeaseFile {
    /// `None`: keep no file.
    dir: Option<PathBuf>,
    /// Of the files about the same server, key and machine.
    prefix: String,
    live: Live,
    /// `None` while there is no lease.
    open: Option<Locked>,
    bytes: usize,
    most_bytes: usize,
}

impl LeaseFile {
    pub fn new(dir: Option<PathBuf>, server: &str, api_key: &str, hostname: &str) -> Self {
        let sum = digest(&SHA256, format!("{server}\n{api_key}\n{hostname}").as_bytes());
        let prefix = machine::hex(&sum.as_ref()[..8]) + "-";
        Self { dir, prefix, live: Live::default(), open: None, bytes: 0, most_bytes: 0 }
    }

    /// Returns the leases that were added and not removed, oldest first.
    pub fn ids(&self) -> Vec<String> {
        self.live.in_order()
    }

    pub fn add(&mut self, id: &str) {
        if self.live.places.contains_key(id) {
            return;
        }
        self.live.add(id);
        if let (None, Some(dir)) = (&self.open, &self.dir) {
            self.open = Locked::create(dir, &self.prefix).ok();
            self.most_bytes = 0; // so that it also gets the leases for which there was no file
        }
        self.write(format!("+{id}\n"));
    }

    pub fn remove(&mut self, id: &str) {
        if self.live.places.remove(id).is_none() {
            return;
        }
        if !self.live.places.is_empty() {
            self.write(format!("-{id}\n"));
        } else if let Some(open) = self.open.take() {
            open.discard();
        }
    }

    /// Leaves what is still in the file to the next client.
    pub fn unlock(&mut self) {
        self.open = None;
    }

    fn write(&mut self, mut text: String) {
        let Some(Locked { file, .. }) = &mut self.open else { return };
        self.bytes += text.len();
        if self.bytes > self.most_bytes {
            text = format!("+{}\n", self.live.in_order().join("\n+"));
            (self.bytes, self.most_bytes) = (text.len(), LONG_BYTES.max(2 * text.len()));
            let _ = file.set_len(0).and_then(|()| file.rewind());
        }
        let _ = file.write_all(text.as_bytes());
    }

    /// Takes over the files that ended processes left, each with its leases, oldest first.
    pub fn leftovers(&self) -> Vec<(Locked, Vec<String>)> {
        let entries = self.dir.iter().flat_map(fs::read_dir).flatten().flatten();
        entries.filter_map(|entry| self.take_over(&entry)).collect()
    }

    fn take_over(&self, entry: &fs::DirEntry) -> Option<(Locked, Vec<String>)> {
        let name = entry.file_name().into_string().ok().filter(|name| name.ends_with(SUFFIX))?;
        if !name.starts_with(&self.prefix) {
            if entry.metadata().ok()?.modified().ok()?.elapsed().ok()? > FORGET_AFTER {
                Locked::open(entry.path(), false).ok()?.discard();
            }
            return None;
        }
        let mut left = Locked::open(entry.path(), false).ok()?;
        // A file without a name was not left: its process has just replaced or deleted it.
        #[cfg(unix)]
        if std::os::unix::fs::MetadataExt::nlink(&left.file.metadata().ok()?) == 0 {
            return None;
        }
        let mut bytes = Vec::new();
        left.file.read_to_end(&mut bytes).ok()?;
        let mut live = Live::default();
        // A line without its end may be the start of another lease's ID.
        let text = String::from_utf8_lossy(&bytes);
        for line in text.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
            match line.trim().split_at_checked(1) {
                Some(("+", id)) => live.add(id),
                Some(("-", id)) => drop(live.places.remove(id)),
                _ => {}
            }
        }
        Some((left, live.in_order()))
    }
}
