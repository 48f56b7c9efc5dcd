//! The server's URL and the API key, which may come from the `config_file` of a new key.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::{env, fs};

use hyper::http::HeaderValue;
use serde_json::Value;

use crate::http::header;
use crate::machine;
use crate::promise::lock;

/// Reads a file in UTF-8, or in UTF-16 with a byte-order mark, and leaves the marks out.
pub(crate) fn read_text(path: &Path) -> io::Result<String> {
    let bytes = fs::read(path)?;
    let utf16 = |unit: fn([u8; 2]) -> u16| {
        let units: Vec<_> = bytes.chunks_exact(2).map(|pair| unit([pair[0], pair[1]])).collect();
        String::from_utf16_lossy(&units)
    };
    let text = match bytes[..] {
        [0xff, 0xfe, ..] => utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] => utf16(u16::from_be_bytes),
        _ => String::from_utf8_lossy(&bytes).into_owned(),
    };
    // Certificates that were concatenated have a mark at the start of each part.
    Ok(text.trim_start_matches('\u{feff}').replace("\n\u{feff}", "\n"))
}

struct ConfigFile {
    /// Absolute, since the program may change its folder.
    path: PathBuf,
    url: String,
    api_key: String,
}

impl ConfigFile {
    fn read(path: &Path) -> Result<Self, String> {
        const WANT: &str =
            r#"want {"license_server": {"url": "https://<tenant>.<domain>", "api_key": "clsk_…"}}"#;
        let path = std::path::absolute(path).unwrap_or_else(|_| path.into());
        let unusable = |why: String| format!("the settings file {}: {why}", path.display());
        let text = read_text(&path).map_err(|error| unusable(error.to_string()))?;
        // The errors of a typed decoding would quote the file, and so perhaps the key.
        let all: Value =
            serde_json::from_str(&text).map_err(|error| unusable(format!("{error}: {WANT}")))?;
        let member = |name: &str| {
            let value = all["license_server"][name]
                .as_str()
                .map(str::trim)
                .filter(|value| !value.is_empty());
            value.map(str::to_owned).ok_or_else(|| unusable(format!("it has no {name}: {WANT}")))
        };
        Ok(Self { url: member("url")?, api_key: member("api_key")?, path })
    }

    /// Returns the file that the variable names, else the user's, else the machine's.
    fn find() -> Option<PathBuf> {
        let within = |dir: PathBuf| dir.join("cloudlicenses").join("license.json");
        let of_user = || machine::config_dir().map(within).filter(|path| path.exists());
        let of_machine = || {
            let dir =
                if cfg!(windows) { machine::variable("ProgramData") } else { Some("/etc".into()) };
            // One that this user may not read is named in the error.
            dir.map(within).filter(|path| {
                path.try_exists()
                    .unwrap_or_else(|error| error.kind() == ErrorKind::PermissionDenied)
            })
        };
        machine::variable("LICENSE_CONFIG_FILE").or_else(of_user).or_else(of_machine)
    }
}

/// Fails if a variable has kept its quotes, as in Docker's env files and after cmd's `set`.
pub(crate) fn refuse_quotes(variable: &str) -> Result<(), String> {
    match env::var(variable).unwrap_or_default().as_bytes() {
        [b'"', .., b'"'] | [b'\'', .., b'\''] => {
            Err(format!("{variable} has quotes around it: remove them"))
        }
        _ => Ok(()),
    }
}

/// Returns the URL and the key. What the program leaves open comes from the file that it names, or
/// else from the variables and then from the file that is found.
pub(crate) fn resolve(
    url: Option<&str>,
    api_key: Option<&str>,
    named: Option<&Path>,
) -> Result<(String, ApiKey), String> {
    let settings = [
        (url, "the server URL", "LICENSE_SERVER_URL"),
        (api_key, "the API key", "LICENSE_API_KEY"),
    ];
    for (given, _, variable) in settings {
        if given.is_none() && named.is_none() {
            refuse_quotes(variable)?;
        }
    }
    let [url, api_key] = settings.map(|(given, what, variable)| {
        let value = given
            .map(str::to_owned)
            .or_else(|| env::var(variable).ok().filter(|_| named.is_none()));
        let missing = || format!("{what} is missing: set {variable}, or give it to the builder");
        value.filter(|value| !value.is_empty()).ok_or_else(missing)
    });
    if let (Ok(url), Ok(api_key)) = (&url, &api_key) {
        return Ok((url.clone(), ApiKey::new(api_key, None)?));
    }
    if named.is_none() {
        refuse_quotes("LICENSE_CONFIG_FILE")?;
    }
    let Some(path) = named.map(Path::to_owned).or_else(ConfigFile::find) else {
        let missing: Vec<_> = [url, api_key].into_iter().filter_map(Result::err).collect();
        return Err(missing.join("; ") + "; or set LICENSE_CONFIG_FILE to a file that has both");
    };
    let file = ConfigFile::read(&path)?;
    let url = url.unwrap_or_else(|_| file.url.clone());
    match api_key {
        Ok(api_key) => Ok((url, ApiKey::new(&api_key, None)?)),
        Err(_) => Ok((url, ApiKey::new(&file.api_key.clone(), Some(file))?)),
    }
}

/// A client's key. It changes only once the server has refused it: the file may have another key
/// than a rotated one, and that can't extend the leases of this one.
pub(crate) struct ApiKey {
    /// The key, or else the path of its file: there it may be rotated between a crash and the next start.
    pub owner_of_notes: String,
    /// As it was at first. `None` if the key never changes.
    file: Option<ConfigFile>,
    authorization: Mutex<HeaderValue>,
}

impl ApiKey {
    fn new(key: &str, file: Option<ConfigFile>) -> Result<Self, String> {
        let owner_of_notes =
            file.as_ref().map_or(key.into(), |file| file.path.to_string_lossy().into());
        Ok(Self { owner_of_notes, file, authorization: Mutex::new(bearer(key)?) })
    }

    pub fn authorization(&self) -> HeaderValue {
        lock(&self.authorization).clone()
    }

    /// Tells whether there is another key by now than the one that the server has refused.
    pub fn replace(&self, refused: &HeaderValue) -> bool {
        let Some(first) = &self.file else { return false };
        // A file that is being written is read again at the next refusal. A key for another server
        // is not sent to this one.
        let file = ConfigFile::read(&first.path).ok().filter(|file| file.url == first.url);
        let mut current = lock(&self.authorization);
        if let Some(new) =
            file.and_then(|file| bearer(&file.api_key).ok()).filter(|_| *current == refused)
        {
            *current = new;
        }
        *current != refused
    }
}

fn bearer(key: &str) -> Result<HeaderValue, String> {
    if !key.is_ascii() {
        return Err(
            "the API key has a character that is not ASCII, as no key has: copy it again".into()
        );
    }
    let mut value = header("the API key", "Bearer ", key)?;
    value.set_sensitive(true);
    Ok(value)
}
