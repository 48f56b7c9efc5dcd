"""The server's URL and the API key: from options, variables, or the file that comes with a key."""

from __future__ import annotations

import codecs
import contextlib
import os
import sys
from pathlib import Path

from . import _wire
from ._errors import ConfigError, RefusalError

_WANT = 'want {"license_server": {"url": "https://<tenant>.<domain>", "api_key": "clsk_..."}}'
_KEY_REFUSALS = ("key_expired", "key_revoked", "unauthenticated")


class ApiKey:
    """It changes only once the server has refused it.

    Until then the file may have an unrelated key, which could not extend this one's leases.
    """

    def __init__(self, text: str, path: str | None = None, url: str = "") -> None:
        self.text = text
        self.path = path  # of the file that it is from
        self._url = url  # as that file had it: a key for another server is not sent to this one

    def replaced(self, used: str, error: Exception) -> bool:
        """Whether the error refuses the key that was used, and there is another one by now."""
        if self.path is None or not (
            isinstance(error, RefusalError) and error.code in _KEY_REFUSALS
        ):
            return False
        if self.text == used:
            # A file that is being written is read again at the next refusal.
            with contextlib.suppress(ConfigError):
                url, text = _read(self.path)
                if url == self._url:
                    self.text = text
        return self.text != used


def setting(variable: str) -> str | None:
    """Reads a variable. Docker's env files and cmd's ``set`` leave quotes in its value."""
    value = os.environ.get(variable, "")
    if len(value) > 1 and value[0] in "\"'" and value[-1] == value[0]:
        raise ConfigError(f"{variable} has quotes around it: remove them")
    return value or None


def complete(url: str | None, key: str | None, path: str | None) -> tuple[str, ApiKey]:
    """Fills in what the options leave open. A file that they name takes the variables' place."""
    if path is None:
        url = setting("LICENSE_SERVER_URL") if url is None else url
        key = setting("LICENSE_API_KEY") if key is None else key
    source, saved_url = None, ""
    if (url is None or key is None) and (path := path or _find()):
        saved_url, saved_key = _read(path)
        url = saved_url if url is None else url
        if key is None:
            key, source = saved_key, path
    if not url:
        raise _missing("server_url", "LICENSE_SERVER_URL", "the tenant's URL")
    if not key:
        raise _missing("api_key", "LICENSE_API_KEY", "a key of the tenant")
    _check_key("api_key (LICENSE_API_KEY)", key)
    return url, ApiKey(key, source, saved_url)


def _missing(name: str, variable: str, what: str) -> ConfigError:
    return ConfigError(
        f"{name} is missing: pass it, or set {variable}, to {what}; "
        "or set LICENSE_CONFIG_FILE to the file that came with the key"
    )


def _check_key(name: str, key: str) -> None:
    if not key.isascii():
        raise ConfigError(f"{name} has a character that is not ASCII, as no key has: copy it again")
    if key != key.strip() or not key.isprintable():
        raise ConfigError(f"{name} has white space around it or control characters in it")


def _find() -> str | None:
    """Returns the file that the variable names, else the user's, else the machine's."""
    if named := setting("LICENSE_CONFIG_FILE"):
        return os.path.abspath(named)
    if sys.platform == "win32":
        user, machine = os.environ.get("APPDATA", ""), os.environ.get("PROGRAMDATA", "")
    elif sys.platform == "darwin":
        user, machine = os.path.expanduser("~/Library/Application Support"), "/etc"
    else:
        user, machine = os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config"), "/etc"
    for folder in filter(os.path.isabs, (user, machine)):
        path = os.path.abspath(os.path.join(folder, "cloudlicenses", "license.json"))
        try:
            os.stat(path)
        except OSError as error:
            # A service may have no home of its own. The machine's file is meant for it, though.
            if folder != machine or not isinstance(error, PermissionError):
                continue
        return path
    return None


def _read(path: str) -> tuple[str, str]:
    """Returns the URL and the key. No error quotes the file."""
    try:
        data = Path(path).read_bytes()
    except OSError as error:
        raise ConfigError(f"the settings in {path} cannot be read: {error.strerror}") from error
    wide = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    url = key = ""
    with contextlib.suppress(ValueError):
        text = data.decode("utf-16" if wide else "utf-8-sig", errors="replace")
        server = _wire.as_object(_wire.decode(text.encode()).get("license_server"))
        url, key = (_wire.member(server, name, str).strip() for name in ("url", "api_key"))
    if not url or not key:
        raise ConfigError(f"{path} is not JSON, or lacks the url or the api_key: {_WANT}")
    _check_key(f"the api_key in {path}", key)
    return url, key
