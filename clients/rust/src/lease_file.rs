//! The file by which the next program frees the seats of one that crashed.
//!
//! It is named `<prefix>-<UUID>.leases`, and has the lines `+<lease ID>` and `=<kind>` for each
//! lease that began, and `-<lease ID>` for each that ended. Release 1.1.0 wrote no kinds. Its process
//! keeps it locked, and the system frees the lock however the process ends. Clients in other
//! languages share the folder and the format.
//!
//! Errors are ignored: without the file, those leases expire.

use std::collections::HashMap;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use ring::digest::{SHA256, digest};

use crate::lost::LostLeases;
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

    pub fn existing(path: PathBuf) -> io::Result<Self> {
        let locked = Self::open(path, false)?;
        // The process that had the lock has just replaced or deleted it.
        #[cfg(unix)]
        if std::os::unix::fs::MetadataExt::nlink(&locked.file.metadata()?) == 0 {
            return Err(io::ErrorKind::NotFound.into());
        }
        Ok(locked)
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

    fn rewrite(&mut self, text: &str) {
        let _ = self.file.set_len(0).and_then(|()| self.file.rewind());
        let _ = self.file.write_all(text.as_bytes());
    }

    /// Closing alone would leave the lock to the child of a fork.
    pub fn unlock(self) {
        #[cfg(unix)]
        let _ = rustix::fs::flock(&self.file, rustix::fs::FlockOperation::Unlock);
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

/// Lease IDs, each with its place in the order in which they came, and its kind.
#[derive(Default)]
struct Live {
    places: HashMap<String, (u64, String)>,
    count: u64,
}

impl Live {
    /// A lease without a line for its kind gets an empty one.
    fn read(text: &str) -> Self {
        let (mut live, mut previous) = (Self::default(), None);
        // A line without its end may be the start of another lease's ID.
        for line in text.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
            let parts = line.trim().split_at_checked(1);
            match (previous, parts) {
                (_, Some(("+", id))) => live.add(id, ""),
                (Some(("+", id)), Some(("=", kind))) => live.add(id, kind),
                (_, Some(("-", id))) => drop(live.places.remove(id)),
                _ => {}
            }
            previous = parts;
        }
        live
    }

    fn add(&mut self, id: &str, kind: &str) {
        self.count += 1;
        self.places.insert(id.to_owned(), (self.count, kind.to_owned()));
    }

    fn in_order(&self) -> impl Iterator<Item = (&str, &str)> {
        let mut all: Vec<_> = self.places.iter().collect();
        all.sort_by_key(|(_, (place, _))| *place);
        all.into_iter().map(|(id, (_, kind))| (id.as_str(), kind.as_str()))
    }

    fn ids(&self) -> Vec<String> {
        self.in_order().map(|(id, _)| id.to_owned()).collect()
    }
}

fn lines_of((id, kind): (&str, &str)) -> String {
    format!("+{id}\n={kind}\n")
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
    pub lost: LostLeases,
}

impl LeaseFile {
    pub fn new(dir: Option<PathBuf>, server: &str, api_key: &str, hostname: &str) -> Self {
        let sum = digest(&SHA256, format!("{server}\n{api_key}\n{hostname}").as_bytes());
        let prefix = machine::hex(&sum.as_ref()[..8]) + "-";
        let lost = LostLeases::new(dir.clone(), prefix.clone());
        Self { dir, prefix, live: Live::default(), open: None, bytes: 0, most_bytes: 0, lost }
    }

    /// Returns the leases that were added and not removed, oldest first.
    pub fn ids(&self) -> Vec<String> {
        self.live.ids()
    }

    pub fn add(&mut self, id: &str, kind: &str) {
        if self.live.places.contains_key(id) {
            return;
        }
        self.live.add(id, kind);
        if let (None, Some(dir)) = (&self.open, &self.dir) {
            self.open = Locked::create(dir, &self.prefix).ok();
            self.most_bytes = 0; // so that it also gets the leases for which there was no file
        }
        self.write(&lines_of((id, kind)));
    }

    pub fn remove(&mut self, id: &str) {
        if self.live.places.remove(id).is_none() {
            return;
        }
        if !self.live.places.is_empty() {
            self.write(&format!("-{id}\n"));
        } else if let Some(open) = self.open.take() {
            open.discard();
        }
    }

    /// Leaves what is still in the file to the next client.
    pub fn unlock(&mut self) {
        self.open = None;
    }

    fn write(&mut self, text: &str) {
        let Some(open) = &mut self.open else { return };
        self.bytes += text.len();
        if self.bytes > self.most_bytes {
            let text: String = self.live.in_order().map(lines_of).collect();
            (self.bytes, self.most_bytes) = (text.len(), LONG_BYTES.max(2 * text.len()));
            open.rewrite(&text);
        } else {
            let _ = open.file.write_all(text.as_bytes());
        }
    }

    /// Takes over the files that ended processes left, each with its leases, oldest first. Those
    /// are lost leases from now on, and `lost` learns of all others.
    pub fn leftovers(&mut self) -> Vec<(Locked, Vec<String>)> {
        let mut entries = self.entries();
        let left = entries.iter().filter_map(|entry| self.take_over(entry)).collect();
        let is_own = |name: &str| name.starts_with(&self.prefix) && name.ends_with(SUFFIX);
        // One that is locked or gone may have been taken over by another process meanwhile.
        if entries.iter().any(|entry| entry.file_name().to_str().is_some_and(is_own)) {
            entries = self.entries();
        }
        self.lost.list(&entries);
        left
    }

    fn entries(&self) -> Vec<fs::DirEntry> {
        self.dir.iter().flat_map(fs::read_dir).flatten().flatten().collect()
    }

    fn take_over(&mut self, entry: &fs::DirEntry) -> Option<(Locked, Vec<String>)> {
        let name = entry.file_name().into_string().ok().filter(|name| name.ends_with(SUFFIX))?;
        if !name.starts_with(&self.prefix) {
            if entry.metadata().ok()?.modified().ok()?.elapsed().ok()? > FORGET_AFTER {
                Locked::existing(entry.path()).ok()?.discard();
            }
            return None;
        }
        let mut left = Locked::existing(entry.path()).ok()?;
        let mut bytes = Vec::new();
        left.file.read_to_end(&mut bytes).ok()?;
        let live = Live::read(&String::from_utf8_lossy(&bytes));
        live.in_order().for_each(|(id, kind)| self.lost.add(kind, id));
        let ids = live.ids();
        // The file may stay. With its kinds, it would offer leases again that have been continued.
        left.rewrite(&ids.iter().map(|id| format!("+{id}\n")).collect::<String>());
        Some((left, ids))
    }
}
