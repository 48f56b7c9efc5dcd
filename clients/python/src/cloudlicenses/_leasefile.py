"""The file of the leases that a process keeps alive.

The process holds a lock on it, which the system frees however the process ends. So whoever starts
next knows which leases were left. The lines are ``+ID`` and ``=KIND`` when a lease begins, and
``-ID`` when it ends; the clients in other languages read and write the same files.

Errors of the file system are ignored: without the file, those leases expire.
"""

from __future__ import annotations

import contextlib
import hashlib
import io
import os
import sys
import threading
import time
import uuid
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from ._config import ApiKey

if sys.platform == "win32":
    import msvcrt

    _SUFFIX = ".locked"  # other clients would not see this kind of lock

    def _lock(file: io.FileIO) -> None:
        msvcrt.locking(file.fileno(), msvcrt.LK_NBLCK, 1)

else:
    import fcntl

    _SUFFIX = ".leases"

    def _lock(file: io.FileIO) -> None:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)


# The least size at which a file is written anew, with the live leases alone.
_LONG = 64 << 10
# When files about another server, key or machine are cleared away.
_MEMORY = 30 * 24 * 3600

# A forked child shares its parent's locks until it closes the files, so all of them are known here.
_open_files: set[io.FileIO] = set()
_opening = threading.RLock()


def _close_inherited() -> None:
    for file in _open_files:
        file.close()
    _open_files.clear()
    _opening.release()


if sys.platform != "win32":
    os.register_at_fork(
        before=_opening.acquire, after_in_parent=_opening.release, after_in_child=_close_inherited
    )


def open_locked(path: str, mode: str) -> io.FileIO:
    with _opening:
        file = io.FileIO(path, mode, opener=lambda name, flags: os.open(name, flags, 0o600))
        _open_files.add(file)
    try:
        _lock(file)
    except OSError:
        close_file(file)
        raise
    return file


def close_file(file: io.FileIO) -> None:
    with _opening, contextlib.suppress(OSError):
        _open_files.discard(file)
        file.close()


def discard_file(file: io.FileIO, path: str) -> None:
    with contextlib.suppress(OSError):
        os.remove(path)
    close_file(file)
    with contextlib.suppress(OSError):
        os.remove(path)  # Windows deletes no open file


def folder_for(given: str | os.PathLike[str] | None) -> str | None:
    if given:
        return None if os.fspath(given) == os.devnull else os.path.abspath(given)
    if sys.platform == "win32":
        cache = os.environ.get("LOCALAPPDATA", "")
    elif sys.platform == "darwin":
        cache = os.path.expanduser("~/Library/Caches")
    else:
        cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return os.path.join(cache, "cloudlicenses", "leases") if os.path.isabs(cache) else None


def prefix_for(server: str, key: ApiKey, hostname: str) -> str:
    # A key in a file may be rotated between a crash and the next start.
    text = f"{server}\n{key.path or key.text}\n{hostname}"
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16] + "-"


def _lines(leases: Mapping[str, str]) -> str:
    return "".join(f"+{one}\n={kind}\n" if kind else f"+{one}\n" for one, kind in leases.items())


class Leftover:
    """The file of a process that has ended, locked by this one."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._file = open_locked(path, "r+")

    def leases(self) -> dict[str, str]:
        """Returns those that were live, oldest first: each ID with its kind, which may be empty."""
        live: dict[str, str] = {}
        before = ""
        # What follows the last line break may be the start of an ID, and so another lease's.
        for line in self._file.readall().decode(errors="replace").split("\n")[:-1]:
            if line.startswith("+"):
                live[line[1:].strip()] = ""
            elif line.startswith("=") and before.startswith("+"):
                live[before[1:].strip()] = line[1:].strip()
            elif line.startswith("-"):
                live.pop(line[1:].strip(), None)
            before = line
        return live

    def drop_kinds(self, leases: Mapping[str, str]) -> None:
        """If the file outlasts this sweep, the next must not offer continued leases again."""
        if any(leases.values()):
            with contextlib.suppress(OSError):
                self._file.truncate(0)
                self._file.seek(0)
                self._file.write(_lines(dict.fromkeys(leases, "")).encode())

    def close(self) -> None:
        close_file(self._file)

    def discard(self) -> None:
        discard_file(self._file, self._path)


class LeaseFile:
    def __init__(self, folder: str | None, prefix: str) -> None:
        self._folder = folder
        self._prefix = prefix
        self._live: dict[str, str] = {}
        self._file: io.FileIO | None = None
        self._path = ""
        self._size = self._limit = 0

    def add(self, lease_id: str, kind: str) -> None:
        if self._folder is None or lease_id in self._live:
            return
        with contextlib.suppress(OSError):
            self._file = self._file or self._create(self._folder)
            self._live[lease_id] = kind
            self._write(self._file, _lines({lease_id: kind}))

    def remove(self, lease_id: str) -> None:
        if self._file is None or lease_id not in self._live:
            return
        del self._live[lease_id]
        if self._live:
            with contextlib.suppress(OSError):
                self._write(self._file, f"-{lease_id}\n")
        else:
            discard_file(self._file, self._path)
            self._file = None

    def close(self) -> None:
        """Leaves the leases that are still noted to the next process."""
        if self._file is not None:
            close_file(self._file)
        self._file = self._folder = None

    def listing(self) -> list[Path]:
        try:
            return sorted(Path(self._folder).iterdir()) if self._folder else []
        except OSError:
            return []

    def is_own(self, path: Path) -> bool:
        """Whether it is such a file about the same server, key and machine."""
        return path.name.startswith(self._prefix) and path.suffix == _SUFFIX

    def leftovers(self, paths: Iterable[Path]) -> Iterator[Leftover]:
        """Yields the own files that ended processes have left."""
        for path in paths:
            own = self.is_own(path)
            try:
                if path.suffix != _SUFFIX or not path.is_file():
                    continue
                if not own and time.time() - path.stat().st_mtime < _MEMORY:
                    continue
                leftover = Leftover(str(path))
            except OSError:
                continue  # its process lives
            if own:
                yield leftover
            else:
                leftover.discard()

    def _create(self, folder: str) -> io.FileIO:
        os.makedirs(folder, 0o700, exist_ok=True)
        name = f"{uuid.uuid4()}{_SUFFIX}"
        self._path = os.path.join(folder, self._prefix + name)
        self._size, self._limit = 0, _LONG
        if sys.platform == "win32":
            return open_locked(self._path, "x")
        # Under its real name, the file must be locked from the start.
        hidden = os.path.join(folder, f".new-{name}")
        file = open_locked(hidden, "x")
        try:
            os.rename(hidden, self._path)
        except OSError:
            discard_file(file, hidden)
            raise
        return file

    def _write(self, file: io.FileIO, text: str) -> None:
        self._size += len(text)
        if self._size > self._limit:
            text = _lines(self._live)
            self._size, self._limit = len(text), max(_LONG, 2 * len(text))
            file.truncate(0)
            file.seek(0)
        file.write(text.encode(errors="replace"))
