"""The files of lost leases, by which a later checkout continues the use that was paid.

Each is empty, and named ``PREFIX-TAG-COUNT-ID.lost``. The checkout that locks one is the only one
to continue its lease. Errors of the file system are ignored: the checkout is an ordinary one then.
"""

from __future__ import annotations

import contextlib
import hashlib
import io
import os
import re
import sys
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from ._leasefile import close_file, discard_file, open_locked

# Follows the prefix where other clients would not see this one's locks.
_OWN = "python-" if sys.platform == "win32" else ""
_SUFFIX = ".lost"
_KIND = re.compile(r"[0-9a-f]{16}-[0-9]+")
_ID = re.compile(r"[A-Za-z0-9_-]{1,64}")
# The server continues no lease that has ended longer ago.
_MEMORY = 24 * 3600
# Each lock is an open file, and macOS allows a process 256 by default.
_MOST_LOCKS = 64


def kind_of(product_id: str, user: str, count: int) -> str:
    """Returns ``TAG-COUNT``. A checkout continues only leases with its tag."""
    tag = hashlib.sha256(f"{product_id}\n{user}".encode(errors="replace")).hexdigest()[:16]
    return f"{tag}-{count}"


@dataclass(eq=False)
class Lost:
    id: str
    kind: str
    path: str
    since: float
    continued: bool = False


class LostFiles:
    def __init__(self, folder: str | None, prefix: str) -> None:
        self._folder = folder
        self._prefix = prefix + _OWN
        self._name = re.compile(rf"{self._prefix}({_KIND.pattern})-({_ID.pattern})\{_SUFFIX}")
        self._known: dict[str, dict[str, Lost]] = {}  # by tag and ID, unless claimed by this client
        self._locks = 0

    def add(self, lease_id: str, kind: str) -> None:
        if self._folder is None or not _ID.fullmatch(lease_id) or not _KIND.fullmatch(kind):
            return
        path = os.path.join(self._folder, f"{self._prefix}{kind}-{lease_id}{_SUFFIX}")
        with contextlib.suppress(OSError):
            os.close(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600))
            self._know(Lost(lease_id, kind, path, time.time()))

    def learn(self, paths: Iterable[Path]) -> None:
        """Notes the files of this prefix in a listing of the folder, and deletes all old ones."""
        for path in paths:
            if path.suffix == _SUFFIX:
                with contextlib.suppress(OSError):
                    since = path.stat().st_mtime
                    if time.time() - since > _MEMORY:
                        path.unlink()
                    elif name := self._name.fullmatch(path.name):
                        self._know(Lost(name[2], name[1], str(path), since))

    @contextlib.contextmanager
    def claim(self, kind: str, only: str | None = None) -> Iterator[Lost | None]:
        """Locks the file that fits best, and deletes it at the end if it is ``continued``.

        While too many are locked, the claim keeps only this client's other checkouts off it.
        """
        claimed = self._lock_best(kind, only)
        if claimed is None:
            yield None
            return
        lost, file = claimed
        locked = self._locks < _MOST_LOCKS
        self._locks += locked
        if not locked:
            close_file(file)
        try:
            yield lost
        finally:
            self._locks -= locked
            if lost.continued:
                # Windows deletes no file that another process has open, so it is marked too.
                with contextlib.suppress(OSError, ValueError):  # it may be closed
                    file.write(b"-")
                discard_file(file, lost.path)
            else:
                close_file(file)
                self._know(lost)

    def _know(self, lost: Lost) -> None:
        self._known.setdefault(_tag(lost.kind), {})[lost.id] = lost

    def _lock_best(self, kind: str, only: str | None) -> tuple[Lost, io.FileIO] | None:
        known = self._known.get(_tag(kind), {})
        fitting = [one for one in known.values() if only in (None, one.id)]
        for lost in sorted(fitting, key=lambda one: (one.kind != kind, -one.since)):
            try:
                file = open_locked(lost.path, "r+")
            except FileNotFoundError:
                del known[lost.id]
                continue
            except OSError:
                continue  # another checkout has it, and may fail
            del known[lost.id]
            with contextlib.suppress(OSError):
                if os.path.getsize(lost.path) == 0:
                    return lost, file
            discard_file(file, lost.path)
        return None


def _tag(kind: str) -> str:
    return kind.partition("-")[0]
