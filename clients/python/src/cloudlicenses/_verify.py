"""Verification of a lease token without a client."""

from __future__ import annotations

from collections.abc import Mapping

from ._errors import ConfigError
from ._root import Root
from ._tokens import LEEWAY, Claims, Token


def verify_token(
    token: str,
    *,
    root_key: str | None = None,
    vendor_id: str | None = None,
    issuer: str | None = None,
    keys: Mapping[str, str | bytes] | None = None,
    leeway: float = LEEWAY,
) -> Claims:
    """Verifies a lease token without a client or a network. Needs ``cryptography``.

    Args:
        token: The ``token`` of a lease.
        root_key, vendor_id: As for a client. A root key wins over ``keys``.
        issuer: The tenant's URL, exactly as its tokens have it. Optional with a root key.
        keys: Public keys by their ID: 32 bytes, or in base64url as in ``/.well-known/jwks.json``.
        leeway: By how many seconds this machine's clock may differ from the server's.

    Raises:
        TokenError: The token is not valid. Subclasses say that its time or issuer is why.
    """
    if root_key is not None:
        found = Root(root_key, vendor_id).verify(token)
        return found.token.verify(found.key, issuer, leeway)
    if issuer is None or keys is None or vendor_id is not None:
        raise ConfigError("verify_token takes root_key with vendor_id, or else issuer with keys")
    parsed = Token(token)
    return parsed.verify(parsed.pinned_key(keys), issuer, leeway)
