"""Verification of lease tokens: compact JWS, signed with Ed25519 (RFC 7515, RFC 8037)."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import copy
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone

from . import _clock, _wire
from ._calls import Caller
from ._clock import Moment
from ._errors import (
    ConfigError,
    LicenseError,
    TokenError,
    TokenExpiredError,
    TokenIssuerError,
    TokenNotYetError,
)
from ._route import Base
from ._settings import seconds
from ._wire import Call, Json, LeaseType, member

LEEWAY = 30.0
EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)

_MAX_TOKEN = 64 << 10  # it has about a kilobyte, unless it carries an agent's certificates
_KEYS_FRESH = 3600.0
# Between two fetches, so that tokens with made-up key IDs cause few requests.
_KEYS_PAUSE = 30.0
# How long a fetch may take while an older key can be used instead.
_KEYS_REFRESH = 2.0
_END_OF_9999 = 253402300799


@dataclass(frozen=True)
class FurtherClaims:
    """What a valid token says of a further lease of its job."""

    lease_id: str
    license_id: str
    vendor_id: str
    product_id: str
    version: str
    count: int
    attributes: Mapping[str, str] = field(hash=False)


@dataclass(frozen=True)
class Claims:
    """What a valid token says of its lease."""

    lease_id: str
    user: str
    issuer: str
    license_id: str
    product_id: str
    type: LeaseType
    count: int
    fingerprint: str
    issued_at: datetime
    expires_at: datetime
    borrowed: bool = False
    vendor_id: str = ""
    version: str = ""  # the application's, if the checkout named it
    attributes: Mapping[str, str] = field(default_factory=dict, hash=False)
    with_leases: tuple[FurtherClaims, ...] = ()


class Token:
    """A well-formed token that is not trusted yet."""

    def __init__(self, text: str) -> None:
        try:
            if len(text) > _MAX_TOKEN or text.count(".") != 2:
                raise ValueError("it is too long, or does not have three parts")
            header, payload, self._signature = map(unbase64, text.split("."))
            self.header, self._payload = _wire.decode(header), _wire.decode(payload)
            # A token must not choose how it is verified.
            if self.header.get("alg") != "EdDSA" or "crit" in self.header:
                raise ValueError("its algorithm is not EdDSA without extensions")
            self.key_id = member(self.header, "kid", str, "")
        except ValueError as error:
            raise TokenError(f"not a lease token: {error}") from None
        self.text = text
        self._signed = text.rpartition(".")[0].encode()

    def pinned_key(self, keys: Mapping[str, str | bytes]) -> bytes | None:
        key = keys.get(self.key_id)
        try:
            return None if key is None else public_key(key)
        except ValueError as error:
            raise ConfigError(f"the key {self.key_id!r} is unusable: {error}") from None

    def unverified(self, claim: str) -> object:
        """Returns a claim, which is only as good as the check of this token."""
        return self._payload.get(claim)

    def open(self, key: bytes | None) -> Claims:
        """Checks the signature, but neither the issuer nor the times."""
        if key is None:
            raise TokenError(f"the lease token's key {self.key_id!r} is not trusted")
        check_signature(key, self._signature, self._signed)
        try:
            return _claims(self._payload)
        except ValueError as error:
            raise TokenError(f"not a lease token: {error}") from None

    def verify(self, key: bytes | None, issuer: str | Base | None, leeway: float) -> Claims:
        seconds("leeway", leeway, zero=True)
        claims = self.open(key)
        if issuer is not None:
            check_issuer(claims, issuer)
        now = _clock.wall()
        if now >= claims.expires_at.timestamp() + leeway:
            raise TokenExpiredError(f"the lease token expired at {claims.expires_at}")
        if now + leeway < claims.issued_at.timestamp():
            behind = claims.issued_at.timestamp() - now
            raise TokenNotYetError(
                f"the lease token is from the future: this machine's clock is {behind:.0f} s behind"
            )
        return claims


def check_issuer(claims: Claims, issuer: str | Base) -> None:
    """An issuer given as a Base matches on any port: those of a tenant's nodes differ."""
    if not _trusted(claims.issuer, issuer):
        raise TokenIssuerError(f"the lease token is of another issuer: {claims.issuer!r}")


def need_cryptography() -> None:
    try:
        import cryptography.exceptions
        import cryptography.hazmat.primitives.asymmetric.ed25519  # noqa: F401
    except ImportError as error:
        raise ConfigError("verifying tokens needs the package cryptography") from error


def check_signature(key: bytes, signature: bytes, signed: bytes) -> None:
    need_cryptography()
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, signed)
    except InvalidSignature:
        raise TokenError("the lease token's signature does not hold") from None


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def unbase64(text: str) -> bytes:
    data = base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
    # The decoder skips what it does not know, which would give one token many spellings.
    if base64url(data) != text:
        raise ValueError("it is not in base64url")
    return data


def public_key(key: str | bytes) -> bytes:
    data = unbase64(key) if isinstance(key, str) else key
    if len(data) != 32:
        raise ValueError("it does not have 32 bytes")
    return data


def _claims(data: Json) -> Claims:
    def moment(name: str) -> datetime:
        return EPOCH + timedelta(seconds=min(max(_wire.number(data, name), 0), _END_OF_9999))

    if not data.get("jti"):
        raise ValueError("jti is missing")
    return Claims(
        lease_id=member(data, "jti", str),
        user=member(data, "sub", str, ""),
        issuer=member(data, "iss", str, ""),
        license_id=member(data, "lic", str, ""),
        product_id=member(data, "prd", str, ""),
        type=_wire.lease_type(member(data, "typ", str, "")),
        count=member(data, "cnt", int, 0),
        fingerprint=member(data, "fpr", str, ""),
        issued_at=moment("iat"),
        expires_at=moment("exp"),
        borrowed=data.get("brw") is True,
        vendor_id=member(data, "vnd", str, ""),
        version=member(data, "ver", str, ""),
        attributes=_wire.strings(data, "atr"),
        with_leases=tuple(map(_further_claims, _wire.objects(data, "with"))),
    )


def _further_claims(data: Json) -> FurtherClaims:
    return FurtherClaims(
        lease_id=member(data, "jti", str),
        license_id=member(data, "lic", str, ""),
        vendor_id=member(data, "vnd", str, ""),
        product_id=member(data, "prd", str, ""),
        version=member(data, "ver", str, ""),
        count=member(data, "cnt", int, 0),
        attributes=_wire.strings(data, "atr"),
    )


def _trusted(claimed: str, issuer: str | Base) -> bool:
    if isinstance(issuer, str):
        return bool(issuer) and claimed == issuer
    try:
        url = Base.parse(claimed).url
    except ValueError:
        return False
    return (url.scheme, url.host) == (issuer.url.scheme, issuer.url.host)


def _parse_keys(data: Json) -> dict[str, bytes]:
    keys = {}
    for key in map(_wire.as_object, member(data, "keys", list)):
        if (key.get("kty"), key.get("crv"), key.get("use") or "sig") == ("OKP", "Ed25519", "sig"):
            with contextlib.suppress(ValueError):
                keys[member(key, "kid", str, "")] = public_key(member(key, "x", str))
    return keys


class KeyCache:
    """The keys that the server publishes. The old ones stay in use while it is away."""

    def __init__(self, caller: Caller, timeout: float) -> None:
        self._caller = caller
        self._timeout = timeout
        self._keys: dict[str, bytes] = {}
        self._fetched: Moment | None = None
        self._tried = Moment.now()
        self._fetching: asyncio.Task[LicenseError | None] | None = None

    async def find(self, key_id: str) -> bytes | None:
        known = key_id in self._keys
        if self._fetched is not None:
            fresh = known and self._fetched.age() <= _KEYS_FRESH
            if fresh or self._tried.age() <= _KEYS_PAUSE:
                return self._keys.get(key_id)
        if self._fetching is None or self._fetching.done():
            limit = _KEYS_REFRESH if known else self._timeout
            self._fetching = asyncio.ensure_future(self._fetch(limit))
        fetching = self._fetching
        await asyncio.wait([fetching], timeout=_KEYS_REFRESH if known else None)
        if not known and (error := fetching.result()) is not None:
            raise copy.copy(error) from error.__cause__
        return self._keys.get(key_id)

    async def _fetch(self, limit: float) -> LicenseError | None:
        call = Call("/.well-known/jwks.json", None, _parse_keys, method="GET", alone=True)
        try:
            self._keys = (await self._caller.perform(call, limit)).value
        except LicenseError as error:
            return error
        finally:
            self._tried = Moment.now()
        self._fetched = self._tried
        return None
