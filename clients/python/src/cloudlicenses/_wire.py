"""Requests and replies of the API. Parsers raise ValueError for what no server would send."""

from __future__ import annotations

import enum
import json
import math
import re
import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone
from email.utils import parsedate_to_datetime
from typing import Any, Generic, NamedTuple, TypeVar

import httpx

from ._clock import Moment
from ._codes import BY_CODE
from ._errors import ConfigError, RefusalError

T = TypeVar("T")
Json = dict[str, Any]

MAX_BATCH = 1000
DEFAULT_TTL = 300  # the server's

_PREFIX = "/api/v1/licenses/"
_TIME = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d)")


class LeaseType(str, enum.Enum):
    """How a lease's seats were granted. It is overage if one of them is."""

    COMMIT = "commit"
    OVERAGE = "overage"

    # What the two inherited methods print differs between versions of Python.
    def __str__(self) -> str:
        return self.value

    def __format__(self, format_spec: str) -> str:
        return format(self.value, format_spec)


@dataclass(eq=False)
class Call(Generic[T]):
    """One request, which is sent as often as needed."""

    path: str
    body: bytes | None
    parse: Callable[[Json], T]
    key: str | None = None
    method: str = "POST"
    hold: int = 0  # seconds for which the server may keep the answer back
    alone: bool = False  # never in a batch
    unknown: bool = False  # an attempt may have been carried out unnoticed
    abandoned: bool = False  # nobody waits for it, so no further attempt is made

    def request(self) -> Json:
        assert self.body is not None
        return decode(self.body)


@dataclass
class Answer(Generic[T]):
    value: T
    sent: Moment
    replayed: bool
    request_id: str


class Failure(NamedTuple):
    """What a failed attempt means for its call."""

    error: Exception
    unknown: bool = False  # it may have been carried out
    final: bool = False  # another one is pointless
    at_once: bool = False  # another one needs no pause
    after: float = 0  # seconds that the next one was asked to wait

    @classmethod
    def refused(cls, refusal: RefusalError) -> Failure:
        unknown = refusal.code == "outcome_unknown"
        return cls(refusal, unknown, final=not refusal.retryable, after=refusal.retry_after)


@dataclass(frozen=True)
class FurtherProduct:
    """What a job needs besides its first product. The license must cover ``version``."""

    product_id: str
    count: int = 1
    version: str | None = None


@dataclass(frozen=True)
class FurtherLease:
    """The lease of a job's further product. It is kept, returned and lost with the first."""

    id: str
    license_id: str
    product_id: str
    count: int
    overage_count: int
    attributes: Mapping[str, str] = field(hash=False)


class End(NamedTuple):
    """Of a license that ends soon, or has ended."""

    license_ends_at: datetime | None = None
    grace_ends_at: datetime | None = None


class Beat(NamedTuple):
    expires_at: datetime
    token: str | None
    attributes: Mapping[str, Mapping[str, str]]  # of each lease of the job, by its ID
    end: End


class Grant(NamedTuple):
    id: str
    license_id: str
    product_id: str
    user: str
    type: LeaseType
    seats: int
    overage_count: int
    shared_count: int
    issued_at: datetime
    expires_at: datetime
    ttl: float
    interval: float
    token: str | None
    ended: RefusalError | None  # of a replayed grant whose lease is over
    attributes: Mapping[str, str]
    end: End
    units: int = 0
    pool_product_id: str = ""
    with_leases: tuple[FurtherLease, ...] = ()

    def attributed(self, by_lease: Mapping[str, Mapping[str, str]]) -> Grant:
        """Returns it with these attributes in place of its own and its further leases'."""
        further = (replace(one, attributes=by_lease.get(one.id, {})) for one in self.with_leases)
        return self._replace(attributes=by_lease.get(self.id, {}), with_leases=tuple(further))


@dataclass(frozen=True)
class Ticket:
    """Where a checkout stands in the queue.

    Attributes:
        place: 1 is the next to be served.
        estimated_wait: Seconds until then; None while the server cannot tell.
    """

    id: str
    place: int
    estimated_wait: float | None


class Loan(NamedTuple):
    """The reply to a borrowing or its extension. The token says the rest."""

    lease_id: str
    token: str
    expires_at: datetime
    remarks: Json  # as a seat's file has them


def encode(body: Json) -> bytes:
    return json.dumps(body, separators=(",", ":"), allow_nan=False).encode()


def decode(data: bytes) -> Json:
    try:
        return as_object(json.loads(data))
    except RecursionError:
        raise ValueError("nested too deeply") from None


def as_object(value: object) -> Json:
    if not isinstance(value, dict):
        raise ValueError("not a JSON object")
    return value


def member(data: Json, name: str, kind: type[T], default: T | None = None) -> T:
    """Returns a member of that type. One without a default is required."""
    value = data.get(name)
    if value is None:
        value = default
    if not isinstance(value, kind):
        raise ValueError(f"{name} is missing or of the wrong type")
    return value


def strings(data: Json, name: str) -> dict[str, str]:
    found = member(data, name, dict, {})
    return {key: member(found, key, str) for key in found}


def objects(data: Json, name: str) -> list[Json]:
    return [as_object(one) for one in member(data, name, list, [])]


def number(data: Json, name: str) -> float:
    value = data.get(name)
    if not isinstance(value, (int, float)) or not -1e15 < value < 1e15:
        raise ValueError(f"{name} is missing or not a number")
    return value


def timestamp(data: Json, name: str) -> datetime:
    # Before Python 3.11, fromisoformat takes neither Z nor every length of fraction.
    match = _TIME.fullmatch(member(data, name, str))
    if match is None:
        raise ValueError(f"{name} is not a time")
    whole = datetime.fromisoformat(match[1] + match[3].replace("Z", "+00:00"))
    return whole + timedelta(seconds=float(match[2] or 0))


def lease_type(name: str) -> LeaseType:
    return LeaseType.OVERAGE if name == "overage" else LeaseType.COMMIT


def with_member(products: Sequence[FurtherProduct]) -> list[Json] | None:
    if not isinstance(products, Sequence) or not all(
        isinstance(one, FurtherProduct) for one in products
    ):
        raise ConfigError("with_products must be a list of FurtherProduct")
    return [{k: v for k, v in vars(one).items() if v is not None} for one in products] or None


def checkout_call(body: bytes | None, key: str) -> Call[Grant]:
    return Call(_PREFIX + "checkout", body, parse_grant, key)


def waiting_call(checkout: Call[Grant], hold: int, ticket: Ticket | None) -> Call[Grant | Ticket]:
    def parse(data: Json) -> Grant | Ticket:
        return parse_grant(data) if data.get("lease_id") else _parse_ticket(data)

    body = {**checkout.request(), "wait_seconds": hold}
    if ticket is not None:
        body["ticket_id"] = ticket.id
    return Call(checkout.path, encode(body), parse, checkout.key, hold=hold, alone=True)


def leave_call(ticket: Ticket) -> Call[None]:
    return Call(f"/api/v1/queue/{ticket.id}", None, lambda _: None, method="DELETE", alone=True)


def renewal_call(request: bytes | None, old: Grant, more: Json, *, waited: bool) -> Call[Grant]:
    """Returns the checkout that replaces an expired lease: of the product that is in use."""
    assert request is not None
    body = decode(request)
    if body.pop("fallbacks", None) and old.product_id:
        body["product_id"] = old.product_id
    if waited:
        body.setdefault("allow_overage", False)  # as it was while waiting
    key = replacing_key(old.id, body.get("ttl_seconds") or DEFAULT_TTL)
    return checkout_call(encode(body | more), key)


def replacing_key(lease_id: str, ttl: int) -> str:
    """With a TTL of 0, it stands for a new start of the program that had the lease."""
    return f"replaces:{lease_id}:{ttl}:{uuid.uuid4()}"


def replaced_by(key: str) -> str:
    """Returns the ID of the lease that a key names, or an empty string."""
    return key.split(":")[1] if key.startswith("replaces:") else ""


def borrow_call(body: bytes, key: str) -> Call[Loan]:
    return Call(_PREFIX + "checkout", body, _parse_loan, key)


def extend_call(lease_id: str, seconds: int, nonce: Json) -> Call[Loan]:
    body = {"lease_id": lease_id, "borrow_seconds": seconds, **nonce}
    return Call(_PREFIX + "heartbeat", encode(body), _parse_loan)


def heartbeat_call(lease_id: str, nonce: Json, *, token: bool, idle: bool) -> Call[Beat]:
    flags = {name: True for name, on in (("token", token), ("idle", idle)) if on}
    body = {"lease_id": lease_id, **flags, **nonce}
    return Call(_PREFIX + "heartbeat", encode(body), lambda data: _parse_beat(lease_id, data))


def return_call(lease_id: str, *, crashed: bool = False) -> Call[datetime]:
    body = {"lease_id": lease_id, **({"crashed": True} if crashed else {})}
    return Call(_PREFIX + "return", encode(body), lambda data: timestamp(data, "returned_at"))


def batch_call(calls: Sequence[Call[Any]]) -> Call[list[Json]]:
    def operation(call: Call[Any]) -> bytes:
        assert call.body is not None
        head = {"op": call.path.removeprefix(_PREFIX)}
        if call.key:
            head["idempotency_key"] = call.key
        return encode(head)[:-1] + b"," + call.body[1:]

    def parse(data: Json) -> list[Json]:
        results = [as_object(result) for result in member(data, "results", list)]
        if len(results) != len(calls):
            raise ValueError(f"{len(results)} results for {len(calls)} operations")
        return results

    body = b'{"operations":[%s]}' % b",".join(map(operation, calls))
    return Call(_PREFIX + "batch", body, parse, alone=True)


def parse_grant(data: Json) -> Grant:
    issued_at, expires_at = timestamp(data, "issued_at"), timestamp(data, "expires_at")
    grant = Grant(
        id=member(data, "lease_id", str),
        license_id=member(data, "license_id", str, ""),
        product_id=member(data, "product_id", str, ""),
        user=member(data, "user", str, ""),
        type=lease_type(member(data, "type", str, "")),
        seats=member(data, "count", int, 1),
        overage_count=member(data, "overage_count", int, 0),
        shared_count=member(data, "shared_count", int, 0),
        issued_at=issued_at,
        expires_at=expires_at,
        ttl=(expires_at - issued_at).total_seconds(),
        interval=number(data, "heartbeat_seconds"),
        token=member(data, "token", str, "") or None,
        ended=_ended(data) if data.get("ended_at") else None,
        attributes=strings(data, "attributes"),
        end=parse_end(data),
        units=member(data, "units", int, 0),
        pool_product_id=member(data, "pool_product_id", str, ""),
        with_leases=tuple(map(_parse_further, objects(data, "with"))),
    )
    if not grant.id or grant.ttl <= 0 or grant.interval <= 0:
        raise ValueError("the grant has no ID, no TTL or no interval")
    return grant


def parse_end(data: Json) -> End:
    return End(*(timestamp(data, name) if data.get(name) else None for name in End._fields))


def _parse_further(data: Json) -> FurtherLease:
    return FurtherLease(
        id=member(data, "lease_id", str),
        license_id=member(data, "license_id", str, ""),
        product_id=member(data, "product_id", str, ""),
        count=member(data, "count", int, 1),
        overage_count=member(data, "overage_count", int, 0),
        attributes=strings(data, "attributes"),
    )


def _ended(data: Json) -> RefusalError:
    reason = data.get("reason")
    code = "lease_expired" if reason == "expired" else "lease_released"
    detail = f"the lease ended at {data['ended_at']} ({reason}); check out with a new key"
    return parse_problem(410, {"code": code, "detail": detail})


def _parse_beat(lease_id: str, data: Json) -> Beat:
    leases = {member(one, "lease_id", str): one for one in objects(data, "with")} | {lease_id: data}
    attributes = {name: strings(one, "attributes") for name, one in leases.items()}
    token = member(data, "token", str, "") or None
    return Beat(timestamp(data, "expires_at"), token, attributes, parse_end(data))


def _parse_ticket(data: Json) -> Ticket:
    ticket_id, estimate = member(data, "ticket_id", str), "estimated_wait_seconds"
    if not re.fullmatch(r"[A-Za-z0-9_-]+", ticket_id):  # it becomes part of a path
        raise ValueError("ticket_id is not an ID")
    seconds = None if data.get(estimate) is None else number(data, estimate)
    return Ticket(ticket_id, member(data, "place", int), seconds)


def _parse_loan(data: Json) -> Loan:
    end = {name: data[name] for name in End._fields if data.get(name)}
    return Loan(
        lease_id=member(data, "lease_id", str),
        token=member(data, "token", str, ""),
        expires_at=timestamp(data, "expires_at"),
        remarks={"shortened": data.get("shortened") is True, "end": end},
    )


def parse_problem(status: int, data: Json, after: float = 0, request_id: str = "") -> RefusalError:
    """Returns the refusal that an RFC 9457 problem describes."""
    code = member(data, "subcode", str, "") or member(data, "code", str)
    if not code:
        raise ValueError("code is empty")
    detail = member(data, "detail", str, "")
    request_id = member(data, "request_id", str, "") or request_id
    fields = {}
    for one in objects(data, "errors"):
        part = "".join(member(one, name, str, "") for name in ("pointer", "parameter", "header"))
        fields[re.sub(r"^/operations/\d+", "", part)] = member(one, "detail", str, "")
    text = detail or member(data, "title", str, "") or httpx.codes.get_reason_phrase(status)
    text += "".join(f"; {part}: {wrong}" for part, wrong in fields.items())
    request = f", request {request_id}" if request_id else ""
    return BY_CODE.get(code, RefusalError)(
        f"license server: {text} ({code}, HTTP {status}{request})",
        code=code,
        status=status,
        detail=detail,
        request_id=request_id,
        # 408: the request did not arrive in time, as happens on a connection that was idle.
        retryable=data.get("retryable") is True or status == 408,
        retry_after=after,
        fields=fields,
        seats_url=member(data, "seats_url", str, ""),
        layer=member(data, "layer", str, ""),
        product_id=member(data, "product_id", str, ""),
    )


def parse_refusal(status: int, body: bytes, after: float) -> RefusalError:
    """Returns the refusal in an unsuccessful response, whoever sent it."""
    try:
        return parse_problem(status, decode(body), after)
    except ValueError:
        start = body[:200].decode(errors="ignore")
    detail = " ".join("".join(c if c.isprintable() else " " for c in start).split())
    return RefusalError(
        f"license server: {detail or httpx.codes.get_reason_phrase(status)} (HTTP {status})",
        status=status,
        detail=detail,
        retryable=status in (408, 502, 503, 504),
        retry_after=after,
    )


def parse_retry_after(value: str) -> float:
    """Returns the seconds in a Retry-After, which may also be a date."""
    if re.fullmatch(r"[0-9]{1,10}", value):
        return int(value)
    try:
        return max(0, (parsedate_to_datetime(value) - datetime.now(timezone.utc)).total_seconds())
    except (TypeError, ValueError, OverflowError):
        return 0


def parse_result(call: Call[T], result: Json, batch: Answer[Any]) -> Answer[T] | Failure:
    """Returns what a batch says of one of its operations."""
    try:
        status = member(result, "status", int)
        if 200 <= status < 300:
            replayed = result.get("replayed") is True
            return Answer(call.parse(result), batch.sent, replayed, batch.request_id)
        after = max(0, member(result, "retry_after_seconds", int, 0))
        return Failure.refused(parse_problem(status, result, after, batch.request_id))
    except ValueError as error:
        return Failure(foreign(error), unknown=True)


def foreign(error: Exception) -> ValueError:
    return ValueError(f"the reply is not one of a license server: {error}")


def whole_seconds(ttl: float | None) -> int | None:
    return None if ttl is None else math.ceil(ttl)
