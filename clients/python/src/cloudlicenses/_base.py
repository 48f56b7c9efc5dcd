"""What the blocking and the asyncio interface share: all but the way in which they wait."""

from __future__ import annotations

import contextlib
import math
import os
import socket
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from datetime import datetime
from pathlib import Path
from typing import Any

from . import _borrowfile, _fingerprint, _leasefile, _settings, _wire
from ._borrowfile import BorrowFile, Proof, Trust
from ._errors import ClientClosedError, ConfigError, LicenseError
from ._keeper import Checkout, Held
from ._route import Base
from ._settings import VERSION, Settings, header, optional_path, required, seconds
from ._tls import Tls
from ._tokens import Token
from ._wire import LeaseType, Ticket
from ._worker import Session, finished


class BaseLease:
    """A lease's attributes. Those of its grant change if it is checked out again after expiring."""

    def __init__(self, session: Session, held: Held, replayed: bool) -> None:
        self._session = session
        self._held = held
        self._replayed = replayed

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id} of {self.product_id} for {self.user!r}>"

    @property
    def id(self) -> str:
        return self._held.grant.id

    @property
    def license_id(self) -> str:
        return self._held.grant.license_id

    @property
    def product_id(self) -> str:
        return self._held.grant.product_id

    @property
    def user(self) -> str:
        return self._held.grant.user

    @property
    def type(self) -> LeaseType:
        return self._held.grant.type

    @property
    def count(self) -> int:
        """All seats, overage included."""
        return self._held.grant.seats

    @property
    def overage_count(self) -> int:
        return self._held.grant.overage_count

    @property
    def shared_count(self) -> int:
        """How many of its seats another lease held at the checkout. Those cost nothing."""
        return self._held.grant.shared_count

    @property
    def issued_at(self) -> datetime:
        """By the server's clock."""
        return self._held.grant.issued_at

    @property
    def expires_at(self) -> datetime:
        """When it ends without another heartbeat, by the server's clock."""
        return self._held.grant.expires_at

    @property
    def token(self) -> str | None:
        """The latest signed token, if the checkout asked for one."""
        return self._held.grant.token

    @property
    def replayed(self) -> bool:
        """Whether an earlier checkout with the same idempotency key got this lease."""
        return self._replayed

    @property
    def active(self) -> bool:
        """Whether it is neither returned nor lost."""
        return self._held.active

    @property
    def lost(self) -> bool:
        """Whether it has ended without being returned. Stop using the product then."""
        return self._held.error is not None

    @property
    def error(self) -> LicenseError | None:
        """Why it is lost: a LeaseLapsedError, or the server's refusal."""
        return self._held.error

    @property
    def idle(self) -> bool:
        return self._held.idle

    def set_idle(self, idle: bool = True) -> None:
        """Says whether nobody uses the application. An idle lease may be lost to one who waits.

        A change is sent at once, in the background.
        """
        held = self._held
        changed, held.idle = held.idle != bool(idle), bool(idle)
        if changed and held.active and held.pid == os.getpid():
            with contextlib.suppress(ClientClosedError):
                self._session.submit(lambda worker: worker.keeper.report_idle(held))

    def _when_lost(self, callback: Callable[[], None]) -> None:
        self._held.ended.add_done_callback(lambda ended: callback() if ended.result() else None)

    def _check(self) -> None:
        if self._held.error is not None:
            raise self._held.error

    def _give_back(self) -> Future[None]:
        held = self._held
        if held.returned or held.pid != os.getpid():
            return finished()
        return self._session.submit(lambda worker: worker.keeper.give_back(held))

    def _leave(self) -> Future[None]:
        held = self._held
        if held.returned or held.pid != os.getpid():
            return finished()
        return self._session.submit(lambda worker: worker.keeper.leave(held))


class BaseBorrowedSeat:
    """What the verified token of a borrowed seat says."""

    def __init__(self, session: Session, proof: Proof, trust: Trust) -> None:
        self._session = session
        self._proof = proof
        self._trust = trust
        self._given_up = False

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id} of {self.product_id} until {self.expires_at}>"

    @property
    def id(self) -> str:
        return self._proof.claims.lease_id

    @property
    def license_id(self) -> str:
        return self._proof.claims.license_id

    @property
    def product_id(self) -> str:
        return self._proof.claims.product_id

    @property
    def user(self) -> str:
        return self._proof.claims.user

    @property
    def count(self) -> int:
        return self._proof.claims.count

    @property
    def expires_at(self) -> datetime:
        """By the server's clock."""
        return self._proof.claims.expires_at

    @property
    def token(self) -> str:
        return self._proof.token

    @property
    def remaining(self) -> float:
        """Seconds until it expires; 0 after that, and once anybody has begun its return."""
        file = BorrowFile(self._session.settings, self.product_id)
        return self._proof.remaining() if not self._given_up and file.keeps(self.id) else 0

    def _extend(self, duration: float) -> Future[Proof]:
        whole = math.ceil(seconds("duration", duration))
        return self._session.submit(
            lambda worker: worker.borrower.extend(self.product_id, self.id, whole, self._trust)
        )

    def _give_back(self) -> Future[None]:
        self._given_up = True
        return self._session.submit(
            lambda worker: worker.borrower.give_back(self.product_id, self.id)
        )


class BaseClient:
    def __init__(
        self,
        server_url: str | None = None,
        api_key: str | None = None,
        product_id: str | None = None,
        *,
        grace_period: float = 0,
        lib_version: str = VERSION,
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
    ) -> None:
        """Checks the options, and raises ConfigError for a bad one. Nothing is sent yet.

        Args:
            server_url: The tenant's URL. Default: LICENSE_SERVER_URL.
            api_key: A key of that tenant. Default: LICENSE_API_KEY.
            product_id: For the checkouts that name none.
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
        """
        server_url = required("server_url", server_url, "LICENSE_SERVER_URL", "the tenant's URL")
        api_key = required("api_key", api_key, "LICENSE_API_KEY", "a key of the tenant")
        if not api_key.isascii():
            raise ConfigError(
                "api_key (LICENSE_API_KEY) has a character that is not ASCII, as no key has: "
                "copy it again"
            )
        homes = _settings.homes(server_url, endpoints)
        hostname = socket.gethostname() if hostname is None else hostname
        self._product_id = product_id
        self._application = _fingerprint.find_application(application)
        machine = _fingerprint.machine_id()
        if fingerprint is None:
            fingerprint = self._application.fingerprint(machine, lib_version)
        agent = b"%s cloudlicenses-python/%s" % (header("user_agent", user_agent), VERSION.encode())
        headers = {
            b"Host": homes[0].url.netloc,
            b"Authorization": b"Bearer " + header("api_key (LICENSE_API_KEY)", api_key),
            b"Accept": b"application/json",
            b"User-Agent": agent.lstrip(),
            b"X-Lib-Version": header("lib_version", lib_version),
            b"X-Hostname": header("hostname", hostname),
            b"X-App-Fingerprint": header("fingerprint", fingerprint),
            b"X-App-Binary": self._application.binary().encode(),
        }
        settings = Settings(
            homes=homes,
            headers={name: value for name, value in headers.items() if value},
            tls=_tls(homes[0], ca_file, client_cert, client_key),
            proxy=_settings.proxy_for(homes),
            lease_dir=_leasefile.folder_for(lease_dir),
            lease_prefix=_leasefile.prefix_for(homes[0].text, api_key, hostname),
            borrow_prefix=_borrowfile.prefix_for(homes[0].url.host, machine),
            fingerprint=fingerprint,
            separate=separate,
            timeout=seconds("timeout", timeout),
            attempt_timeout=seconds("attempt_timeout", attempt_timeout),
            grace_period=seconds("grace_period", grace_period, zero=True),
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
        """Leaves out what is not used: older servers refuse members that they do not know."""
        request["product_id"] = self._product(request["product_id"])
        if isinstance(request.get("fallbacks"), str):
            raise ConfigError("fallbacks must be a list of products or licenses")
        request["fallbacks"] = list(request.get("fallbacks") or ()) or None
        defaults = {"count": 1, "token": False}
        body = {name: value for name, value in request.items() if value != defaults.get(name)}
        if "metadata" in body:
            body["metadata"] = dict(body["metadata"])
        return body

    def _prepare(self, request: dict[str, Any], key: str | None, wait: float) -> Checkout:
        body = _wire.encode(self._body(request))
        wait = wait if wait == math.inf else seconds("wait", wait, zero=True)
        # As a header arrives; a batch would keep the space.
        key = header("idempotency_key", (key or "").strip()).decode()
        return Checkout(_wire.checkout_call(body, key or str(uuid.uuid4())), bool(key), wait)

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
        return self._session.submit(lambda worker: worker.borrower.return_by_id(lease_id))

    def _borrow(self, request: dict[str, Any], duration: float, trust: Trust) -> Future[Proof]:
        body, whole = self._body(request), math.ceil(seconds("duration", duration))
        return self._session.submit(lambda worker: worker.borrower.borrow(body, whole, trust))

    def _prove(self, product_id: str | None, trust: Trust) -> Proof:
        settings, product = self._session.settings, self._product(product_id)
        if settings.lease_dir is None:
            raise _borrowfile.missing(product)
        return BorrowFile(settings, product).prove(trust)

    def _return_borrowed(self, product_id: str | None) -> Future[None]:
        product = self._product(product_id)
        return self._session.submit(lambda worker: worker.borrower.give_back(product))

    def _key(self, token: Token, pinned: Mapping[str, str | bytes] | None) -> Future[bytes | None]:
        if pinned is None:
            return self._session.submit(lambda worker: worker.keys.find(token.key_id))
        key: Future[bytes | None] = Future()
        key.set_result(token.pinned_key(pinned))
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
