"""Whom a client trusts, and the certificate that it presents."""

from __future__ import annotations

import contextlib
import os
import ssl

import httpx

from ._errors import ConfigError


class Tls:
    def __init__(
        self, *, https: bool, ca_file: str | None, cert: str | None, key: str | None
    ) -> None:
        if ca_file:
            try:
                self.context = ssl.create_default_context(cafile=ca_file)
            except OSError as error:
                raise ConfigError(f"ca_file {ca_file} cannot be used: {error}") from error
        elif https:
            self.context = _default_context()
        else:
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # spares loading the CAs
        if bool(cert) != bool(key):
            raise ConfigError(
                "client_cert (LICENSE_CLIENT_CERT) and client_key (LICENSE_CLIENT_KEY) go together"
            )
        self._pair = (cert, key) if cert and key else None
        self._loaded: object = None
        try:
            self._load()
        except OSError as error:
            raise ConfigError(f"client_cert and client_key cannot be used: {error}") from error

    def refresh(self) -> None:
        """Takes up a renewed certificate. The old one stays until both new files are there."""
        with contextlib.suppress(OSError):
            self._load()

    def _load(self) -> None:
        if self._pair is None:
            return
        stamps = [(s.st_ino, s.st_size, s.st_mtime_ns) for s in map(os.stat, self._pair)]
        if stamps == self._loaded:
            return
        # A pair that does not match spoils a context, so a spare one tries it first. Without a
        # password, OpenSSL would ask for one on the terminal.
        for context in (ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), self.context):
            context.load_cert_chain(*self._pair, password="")
        self._loaded = stamps


def _default_context() -> ssl.SSLContext:
    """Trusts the system's CAs, where companies put theirs, and httpx's: some systems have none."""
    try:
        context = httpx.create_ssl_context()
        context.load_default_certs()
    except OSError as error:
        raise ConfigError(f"the CAs (SSL_CERT_FILE) cannot be loaded: {error}") from error
    return context
