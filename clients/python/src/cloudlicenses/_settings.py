"""A client's options, checked and completed."""

from __future__ import annotations

import math
import os
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

import httpx

from ._config import ApiKey, setting
from ._errors import ConfigError
from ._route import Base
from ._tls import Tls

if TYPE_CHECKING:  # they need tokens, whose keys are fetched with these settings
    from ._borrowfile import BorrowFolder
    from ._root import Root

VERSION = "1.2.0"


@dataclass(frozen=True)
class Settings:
    homes: Sequence[Base]  # the server's URL, then the endpoints
    headers: dict[bytes, bytes] = field(repr=False)
    key: ApiKey
    root: Root | None  # None: replies are not verified
    tls: Tls
    proxy: httpx.Proxy | None
    lease_dir: str | None
    lease_prefix: str
    borrowed: BorrowFolder
    machine: str  # X-Machine-Id
    fingerprint: str
    separate: bool
    timeout: float
    attempt_timeout: float
    grace_period: float
    return_at_exit: bool


def optional_path(value: str | os.PathLike[str] | None, variable: str = "") -> str | None:
    """Returns a path that still holds after the application has changed its directory."""
    if value is None and variable:
        value = setting(variable)
    return os.path.abspath(value) if value else None


def header(name: str, value: str) -> bytes:
    """Returns a header's value in UTF-8. The error does not quote it: it may be the key."""
    if value != value.strip() or any(c < " " or c == "\x7f" for c in value):
        raise ConfigError(f"{name} has white space around it or control characters in it")
    return value.encode(errors="replace")


def seconds(name: str, value: float, *, zero: bool = False) -> float:
    if not isinstance(value, (int, float)) or not math.isfinite(value):
        raise ConfigError(f"{name} must be a number of seconds")
    if value < 0 or (value == 0 and not zero):
        raise ConfigError(f"{name} must be {'0 or more' if zero else 'more than 0'} seconds")
    return value


def homes(server_url: str, endpoints: Sequence[str]) -> list[Base]:
    if isinstance(endpoints, str):
        raise ConfigError("endpoints must be a list of URLs")
    named = {"server_url (LICENSE_SERVER_URL)": server_url}
    named.update((f"endpoints[{i}]", text) for i, text in enumerate(endpoints))
    found: list[Base] = []
    for name, text in named.items():
        try:
            found.append(Base.parse(text))
        except ValueError as error:
            raise ConfigError(f"{name} {error}") from None
        if found[-1].url.scheme != found[0].url.scheme:
            raise ConfigError(f"{name} must use {found[0].url.scheme}, as server_url does")
    return found
