//! The files of borrowed seats: `borrowed/<hash of host, machine and product>.json` in the lease folder.
//!
//! Neither the API key nor the fingerprint is part of the name, so a seat is still found when they
//! have changed. Machines may share a home folder, and clients in other languages lock in other ways.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

use crate::lease_file::create_folder;
use crate::promise::lock;
use crate::{Error, Result, machine, random};

/// Without a token, it proves nothing, and only names a lease that is yet to be returned, or a
/// checkout that is yet to be answered.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    pub lease_id: String,
    pub token: String,
    /// The key that signed the token, in base64url.
    pub public_key: String,
    /// The latest time that was seen, in Unix seconds.
    pub seen: u64,
    /// The body of that checkout, and its idempotency key.
    pub request: String,
    pub key: String,
}

impl Record {
    pub fn void(lease_id: &str) -> Self {
        Self { lease_id: lease_id.into(), ..Self::default() }
    }
}

#[derive(Debug)]
pub(crate) struct BorrowFiles {
    /// `None` if the user has no cache folder.
    dir: Option<PathBuf>,
    owner: String,
}

impl BorrowFiles {
    pub fn new(lease_dir: Option<&Path>, host: &str, machine: &str) -> Self {
        let owner = format!("rust\n{}\n{machine}", host.to_ascii_lowercase());
        Self { dir: lease_dir.map(|dir| dir.join("borrowed")), owner }
    }

    pub fn of(&self, product_id: &str) -> Result<BorrowFile> {
        let missing =
            || Error::Config("there is no folder for borrowed seats: set lease_dir".into());
        let sum = digest(&SHA256, format!("{}\n{product_id}", self.owner).as_bytes());
        let name = machine::hex(&sum.as_ref()[..16]) + ".json";
        Ok(BorrowFile(self.dir.as_ref().ok_or_else(missing)?.join(name)))
    }

    /// Takes the proof from a lease that is about to be returned by its ID, if it is borrowed.
    pub fn void_lease(&self, lease_id: &str) -> Result<()> {
        let fits = |old: &Record| !lease_id.is_empty() && old.lease_id == lease_id;
        let entries = self.dir.iter().flat_map(fs::read_dir).flatten().flatten();
        let files = entries.map(|entry| BorrowFile(entry.path()));
        for file in files.filter(|file| file.read().is_some_and(|old| fits(&old))) {
            file.replace(fits, Some(&Record::void(lease_id)))?;
        }
        Ok(())
    }
}

/// The file of one product. It may not exist.
pub(crate) struct BorrowFile(pub PathBuf);

impl BorrowFile {
    pub fn read(&self) -> Option<Record> {
        let record: Record = serde_json::from_slice(&fs::read(&self.0).ok()?).ok()?;
        Some(record).filter(|record| !record.lease_id.is_empty() || !record.request.is_empty())
    }

    /// Writes a record if there is none or one that `fits`, and tells whether it did.
    pub fn put(&self, fits: impl Fn(&Record) -> bool, new: &Record) -> Result<bool> {
        self.locked(|| match self.read() {
            Some(old) if !fits(&old) => Ok(false),
            _ => self.write(Some(new)).map(|()| true),
        })
    }

    /// Replaces or deletes the record if it `fits`, and tells whether it did. So no token comes back
    /// that another thread or process has just given up.
    pub fn replace(&self, fits: impl Fn(&Record) -> bool, new: Option<&Record>) -> Result<bool> {
        self.locked(|| match self.read() {
            Some(old) if fits(&old) => self.write(new).map(|()| true),
            _ => Ok(false),
        })
    }

    fn locked<T>(&self, work: impl FnOnce() -> io::Result<T>) -> Result<T> {
        static THREADS: Mutex<()> = Mutex::new(());
        let _turn = lock(&THREADS);
        let dir = self.0.parent().unwrap_or(Path::new("."));
        let done = create_folder(dir).and_then(|()| lock_folder(dir)).and_then(|folder| {
            let result = work()?;
            // Not every file system can; the new name is then as durable as it makes it.
            let _ = folder.as_ref().map(File::sync_all);
            Ok(result)
        });
        done.map_err(|error| Error::Config(format!("writing {}: {error}", self.0.display())))
    }

    fn write(&self, record: Option<&Record>) -> io::Result<()> {
        let Some(record) = record else {
            return fs::remove_file(&self.0).or_else(|error| {
                if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) }
            });
        };
        let fresh = self.0.with_file_name(format!(".new-{}", random::uuid()));
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let written = options.write(true).create_new(true).open(&fresh).and_then(|mut file| {
            file.write_all(&serde_json::to_vec(record)?)?;
            file.sync_all()
        });
        written.and_then(|()| fs::rename(&fresh, &self.0)).inspect_err(|_| {
            let _ = fs::remove_file(&fresh);
        })
    }
}

/// Keeps other processes out until the result is dropped, where folders can be locked.
fn lock_folder(dir: &Path) -> io::Result<Option<File>> {
    let folder = cfg!(unix).then(|| File::open(dir)).transpose()?;
    #[cfg(unix)]
    if let Some(folder) = &folder {
        let _ = rustix::fs::flock(folder, rustix::fs::FlockOperation::LockExclusive);
    }
    Ok(folder)
}
