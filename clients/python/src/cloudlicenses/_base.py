"""What the blocking and the asyncio client share: all but the way in which they wait."""

from __future__ import annotations

import contextlib
import math
import os
import socket
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from pathlib import Path
from typing import Any

from . import _borrowfile, _config, _fingerprint, _leasefile, _proxy, _settings, _wire
from ._borrowfile import BorrowFolder
from ._errors import ClientClosedError, ConfigError
from ._held import Checkout, Held
from ._lostfiles import kind_of
from ._proof import Proof, Trust, prove
from ._root import Root, nonce
from ._route import Base
from ._settings import VERSION, Settings, header, optional_path, seconds
from ._tls import Tls
from ._tokens import Token
from ._versions import for_version
from ._wire import Ticket
from ._worker import Session, finished


class BaseClient:
    def __init__(
        self,
        server_url: str | None = None,
        api_key: str | None = None,
        product_id: str | None = None,
        *,
        root_key: str | None = None,
        vendor_id: str | None = None,
        version: str | None = None,
        config_file: str | os.PathLike[str] | None = None,
        grace_period: float = 0,
        lib_version: str | None = None,
        application: str | os.PathLike[str] | None = None,
        fingerprint: str | None = None,
        hostname: str | None = None,
        user_agent: str = "",
        endpoints: Sequence[str] = (),
        ca_file: str | os.PathLike[str] | None = None,
        client_cert: str | os.PathLike[str] | None = None,
        client_key: str | os.PathLike[str] | None = None,
        lease_dir: str | os.PathLike[str] | None = None,
        separate: bool = False,
        timeout: float = 30,
        attempt_timeout: float = 7,
        return_at_exit: bool = True,
    ) -> None:
        """Checks the options, and raises ConfigError for a bad one. Nothing is sent yet.

        Args:
            server_url: The tenant's URL. Default: LICENSE_SERVER_URL, else the settings file's.
            api_key: A key of that tenant. Default: LICENSE_API_KEY, else the settings file's.
            product_id: For the checkouts that name none.
            root_key: With it, only seats count that the vendor has sold. Build it into the program.
            vendor_id: For the checkouts that name none. ``root_key`` needs it.
            version: The application's, for the checkouts and borrowings that name none.
            config_file: The file that came with the key, in place of those two variables.
            grace_period: Seconds beyond its TTL for which a lease lasts while the server is away.
            lib_version: The version of a vendor's library that is built on this one.
            application: The file that the fingerprint is made of. Default: the main script.
            fingerprint: A fingerprint to send instead.
            hostname: Default: this machine's.
            user_agent: Goes before this package's own.
            endpoints: URLs of single nodes, tried in turn when ``server_url`` does not answer.
            ca_file: The CAs to trust instead of the system's, in PEM.
            client_cert: For keys that require one, in PEM. Default: LICENSE_CLIENT_CERT.
            client_key: Its private key. Default: LICENSE_CLIENT_KEY.
            lease_dir: For borrowed seats and recovery from a crash; ``os.devnull`` for none.
            separate: Sends each call by itself, not together with concurrent ones.
            timeout: Seconds for a call with all its retries.
            attempt_timeout: Seconds for one attempt.
            return_at_exit: If False, heartbeats go on through the program's exit handlers, one of
                which must close the client.
        """
        server_url, key = _config.complete(server_url, api_key, optional_path(config_file))
        homes = _settings.homes(server_url, endpoints)
        hostname = socket.gethostname() if hostname is None else hostname
        self._product_id, self._vendor_id, self._version = product_id, vendor_id, version
        self._application = _fingerprint.find_application(application)
        machine, notes = _fingerprint.Machine.this(), _leasefile.folder_for(lease_dir)
        if fingerprint is None:
            fingerprint = self._application.fingerprint(machine.id, lib_version)
        lib_version = VERSION if lib_version is None else lib_version
        agent = b"%s cloudlicenses-python/%s" % (header("user_agent", user_agent), VERSION.encode())
        headers = {
            b"Host": homes[0].url.netloc,
            b"Accept": b"application/json",
            b"User-Agent": agent.lstrip(),
            b"X-Lib-Version": header("lib_version", lib_version),
            b"X-Hostname": header("hostname", hostname),
            b"X-Machine-Id": machine.header.encode(),
            b"X-App-Fingerprint": header("fingerprint", fingerprint),
            b"X-App-Binary": self._application.binary().encode(),
        }
        settings = Settings(
            homes=homes,
            headers={name: value for name, value in headers.items() if value},
            key=key,
            root=None if root_key is None else Root(root_key, vendor_id),
            tls=_tls(homes[0], ca_file, client_cert, client_key),
            proxy=_proxy.proxy_for(homes),
            lease_dir=notes,
            lease_prefix=_leasefile.prefix_for(homes[0].text, key, hostname),
            borrowed=BorrowFolder(_borrowfile.folder_for(lease_dir), notes, homes[0], machine),
            machine=machine.header,
            fingerprint=fingerprint,
            separate=separate,
            timeout=seconds("timeout", timeout),
            attempt_timeout=seconds("attempt_timeout", attempt_timeout),
            grace_period=seconds("grace_period", grace_period, zero=True),
            return_at_exit=return_at_exit,
        )
        self._session = Session(settings)

    def __repr__(self) -> str:
        return f"<{type(self).__name__} of {self.server_url}>"

    @property
    def server_url(self) -> str:
        return self._session.settings.homes[0].text

    @property
    def application(self) -> Path | None:
        """The file that the fingerprint is made of."""
        return self._application.path

    @property
    def fingerprint(self) -> str:
        """What identifies this installation to the server."""
        return self._session.settings.fingerprint

    def _product(self, given: str | None) -> str:
        if product_id := given or self._product_id:
            return product_id
        raise ConfigError("product_id is missing: pass it to the client or to the call")

    def _body(self, request: dict[str, Any]) -> dict[str, Any]:
        """Leaves out what is not used."""
        request["product_id"] = self._product(request["product_id"])
        request["version"] = request.get("version") or self._version
        vendor = request["vendor_id"] = request["vendor_id"] or self._vendor_id
        if self._session.settings.root is not None and vendor != self._vendor_id:
            raise ConfigError(f"vendor_id is {vendor!r}, but root_key is for {self._vendor_id!r}")
        if isinstance(request.get("fallbacks"), str):
            raise ConfigError("fallbacks must be a list of products or licenses")
        request["fallbacks"] = list(request.get("fallbacks") or ()) or None
        defaults = {"count": 1, "token": False}
        body = {name: value for name, value in request.items() if value != defaults.get(name)}
        if "metadata" in body:
            body["metadata"] = dict(body["metadata"])
        return body

    def _prepare(
        self, request: dict[str, Any], key: str | None, wait: float, no_borrowed: bool = False
    ) -> Checkout:
        asked = self._body(request)
        body = _wire.encode(asked | nonce(self._session.settings.root))
        wait = wait if wait == math.inf else seconds("wait", wait, zero=True)
        # As a header arrives; a batch would keep the space.
        key = header("idempotency_key", (key or "").strip()).decode()
        call = _wire.checkout_call(body, key or str(uuid.uuid4()))
        kind = kind_of(asked["product_id"], asked.get("user", ""), asked.get("count") or 1)
        return Checkout(call, bool(key), wait, no_borrowed, kind)

    @contextlib.contextmanager
    def _checking_out(
        self, checkout: Checkout, tell: Callable[[Ticket | None], object] | None
    ) -> Iterator[Future[tuple[Held, bool]]]:
        """Starts a checkout, and undoes it if the caller is canceled or interrupted.

        ``tell`` gets each ticket on the worker, and None when the checkout is over.
        """
        checkout.tell = tell or checkout.tell
        try:
            granted = self._session.submit(lambda worker: worker.keeper.checkout(checkout))
            if tell is not None:
                granted.add_done_callback(lambda _: tell(None))
            yield granted
        except BaseException:
            with contextlib.suppress(ClientClosedError):
                self._session.submit(lambda worker: worker.keeper.abandon(checkout))
            raise

    def _return_by_id(self, lease_id: str) -> Future[None]:
        if not isinstance(lease_id, str):
            raise TypeError(f"lease_id must be a str, not {type(lease_id).__name__}")
        if lease_id in self._session.parents_leases:
            return finished()
        inherited = lease_id in self._session.parents_seats
        return self._session.submit(
            lambda worker: worker.borrower.return_by_id(lease_id, inherited=inherited)
        )

    def _borrow(self, request: dict[str, Any], duration: float, trust: Trust) -> Future[Proof]:
        body, whole = self._body(request), math.ceil(seconds("duration", duration))
        return self._session.submit(lambda worker: worker.borrower.borrow(body, whole, trust))

    def _prove(self, product_id: str | None, trust: Trust) -> Proof:
        proof = prove(self._session.settings, self._product(product_id), trust)
        return for_version(proof, self._version)

    def _return_borrowed(self, product_id: str | None) -> Future[None]:
        product = self._product(product_id)
        return self._session.submit(lambda worker: worker.borrower.give_back(product))

    def _key(self, token: Token, pinned: Mapping[str, str | bytes] | None) -> Future[bytes | None]:
        root = self._session.settings.root
        key: Future[bytes | None] = Future()
        if root is not None:
            key.set_result(root.verify(token.text).key)
        elif pinned is not None:
            key.set_result(token.pinned_key(pinned))
        else:
            return self._session.submit(lambda worker: worker.keys.find(token.key_id))
        return key


def _tls(
    home: Base,
    ca_file: str | os.PathLike[str] | None,
    cert: str | os.PathLike[str] | None,
    key: str | os.PathLike[str] | None,
) -> Tls:
    return Tls(
        https=home.url.scheme == "https",
        ca_file=optional_path(ca_file),
        cert=optional_path(cert, "LICENSE_CLIENT_CERT"),
        key=optional_path(key, "LICENSE_CLIENT_KEY"),
    )
