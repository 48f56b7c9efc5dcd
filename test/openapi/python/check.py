"""The life of a lease, with the client of openapi-python-client."""

import os
from urllib.parse import urlsplit

from licenses import AuthenticatedClient
from licenses.api.leases import checkout, heartbeat, list_leases, return_lease
from licenses.api.licenses import get_package, list_licenses
from licenses.models import (
    AnyLicensePage,
    Beat,
    Checkout,
    Grant,
    Heartbeat,
    LeasePage,
    LeaseReturn,
    LeaseType,
    LicenseStatus,
    Problem,
    ReadConsistency,
    Returned,
)


def demo(name: str) -> str:
    return os.environ[f"DEMO_{name}"]


def connect(url: str, key: str) -> AuthenticatedClient:
    host = urlsplit(url)
    return AuthenticatedClient(
        f"http://127.0.0.1:{host.port}", token=key, headers={"Host": host.netloc}, httpx_args={"trust_env": False}
    )


client = connect(demo("TENANT_URL"), demo("API_KEY"))

grant = checkout.sync(client=client, body=Checkout(product_id=demo("PRODUCT_ID"), user="python"))
assert isinstance(grant, Grant), grant
assert (grant.license_id, grant.type_, grant.count) == (demo("LICENSE_ID"), LeaseType.COMMIT, 1), grant

beat = heartbeat.sync(client=client, body=Heartbeat(lease_id=grant.lease_id))
assert isinstance(beat, Beat) and beat.expires_at >= grant.expires_at, beat

page = list_licenses.sync(client=client, consistency=ReadConsistency.LINEARIZABLE)
assert isinstance(page, AnyLicensePage), page
[used] = [item for item in page.items if item.license_id == grant.license_id]
assert (used.status, used.total_licenses, used.in_use) == (LicenseStatus.PROVISIONED, 20, 1), used

leases = list_leases.sync(client=client, consistency=ReadConsistency.LINEARIZABLE)
assert isinstance(leases, LeasePage) and leases.next_cursor is None, leases
assert [(item.lease_id, item.user) for item in leases.items] == [(grant.lease_id, "python")], leases

returned = return_lease.sync(client=client, body=LeaseReturn(lease_id=grant.lease_id))
assert isinstance(returned, Returned) and returned.lease_id == grant.lease_id, returned

refusal = checkout.sync(
    client=client, body=Checkout(product_id=demo("PRODUCT_ID"), user="python", count=6, allow_overage=False)
)
assert isinstance(refusal, Problem), refusal
assert (refusal.status, refusal.code, refusal.retryable) == (409, "overage_declined", False), refusal

# A reply that is not JSON: a compact JWS.
package = get_package.sync(demo("LICENSE_ID"), client=connect(demo("VENDOR_URL"), demo("VENDOR_API_KEY")))
assert isinstance(package, str) and package.count(".") == 2, package
