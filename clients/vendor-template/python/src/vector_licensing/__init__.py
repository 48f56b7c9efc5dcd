"""The cloudlicenses client with the settings of product.py, its leases and its errors."""

from __future__ import annotations

from typing import Any

try:
    import cloudlicenses
except ModuleNotFoundError as error:
    if error.name != "cloudlicenses":
        raise
    raise ImportError(
        f"{__name__} needs the cloudlicenses wheel that came with it. Don't install that from PyPI."
    ) from None

from cloudlicenses import AsyncBorrowedSeat as AsyncBorrowedSeat
from cloudlicenses import AsyncLease as AsyncLease
from cloudlicenses import BorrowedSeat as BorrowedSeat
from cloudlicenses import FurtherLease as FurtherLease
from cloudlicenses import FurtherProduct as FurtherProduct
from cloudlicenses import Lease as Lease
from cloudlicenses import LeaseType as LeaseType
from cloudlicenses import Ticket as Ticket
from cloudlicenses import login_name as login_name
from cloudlicenses.errors import *  # noqa: F403

from . import product

__version__ = product.VERSION

# At import, where no handler of license errors can hide it from the vendor.
if not (product.VENDOR_ID and product.ROOT_KEY):
    raise cloudlicenses.ConfigError(
        f"{product.__name__} lacks VENDOR_ID or ROOT_KEY: "
        "copy both from Settings in the vendors' portal"
    )


def _options(given: dict[str, Any]) -> dict[str, Any]:
    return {
        "version": product.APPLICATION_VERSION,
        "lib_version": product.VERSION,
        "user_agent": f"{__name__}/{product.VERSION}",
        "grace_period": product.GRACE_PERIOD,
        "application": product.APPLICATION,
        **given,
        "vendor_id": product.VENDOR_ID,
        "root_key": product.ROOT_KEY,
    }


class LicenseClient(cloudlicenses.LicenseClient):
    def __init__(
        self,
        server_url: str | None = None,
        api_key: str | None = None,
        product_id: str = product.PRODUCT_ID,
        **options: Any,
    ) -> None:
        super().__init__(server_url, api_key, product_id, **_options(options))


class AsyncLicenseClient(cloudlicenses.AsyncLicenseClient):
    def __init__(
        self,
        server_url: str | None = None,
        api_key: str | None = None,
        product_id: str = product.PRODUCT_ID,
        **options: Any,
    ) -> None:
        super().__init__(server_url, api_key, product_id, **_options(options))


def user_message(error: cloudlicenses.LicenseError) -> str:
    """Returns what to tell the user. ``str(error)`` has the details, for a log."""
    known = (product.MESSAGES[cls] for cls in type(error).__mro__ if cls in product.MESSAGES)
    return next(known, str(error))
