"""Everything that a vendor decides. The rest of the package needs no change."""

from __future__ import annotations

import cloudlicenses as cl

PRODUCT_ID = "davinci-configurator-se"

# Copy both from Settings in the vendors' portal. With them, the application runs only on seats that
# you have sold. Never read them from a file, a variable or the server.
VENDOR_ID = ""
ROOT_KEY = ""

# Of the application. A license must cover it, so change it with each release.
APPLICATION_VERSION = "8.2.0"

# Of this package. The server records it, and refuses those below a product's minimum.
VERSION = "1.2.3"

# Seconds for which the application works on, beyond a lease's TTL, while the server is away.
# Unless it is 0, a lease that has expired may also be replaced with new overage.
GRACE_PERIOD = 3600

# The file that the fingerprint is made of. None: the main script or the frozen executable.
APPLICATION: str | None = None

# What users read. The entry for an error's nearest class counts.
MESSAGES: dict[type[cl.LicenseError], str] = {
    cl.LicenseUnavailableError: "No licenses available. Try again later.",
    cl.OverageMaxExceededError: "Maximum overage exceeded. Contact your license admin.",
    cl.OverageDeclinedError: "All included licenses are in use. Save your work and try again.",
    cl.VersionNotAllowedError: "Your license does not cover this version of DaVinci Configurator.",
    cl.LeaseExpiredError: "Your license session has expired. Save your work and start again.",
    cl.LeaseReleasedError: "Your license admin has ended this session. Save your work.",
    cl.LeaseLapsedError: "The license server has been away for too long. Save your work.",
    cl.NotBorrowedError: "No license is borrowed on this machine. Connect, and borrow one.",
    cl.TokenError: "This license was not issued by Vector. Check LICENSE_SERVER_URL.",
    cl.UnauthenticatedError: "The license server does not know this key. Check LICENSE_API_KEY.",
    cl.KeyExpiredError: "Your API key has expired. Ask your license admin for a new one.",
    cl.KeyRevokedError: "Your API key was revoked. Ask your license admin for a new one.",
    cl.UnfinishedError: "No answer from the license server. Check LICENSE_SERVER_URL and network.",
    cl.ConfigError: "Licensing is not set up. Check LICENSE_SERVER_URL and LICENSE_API_KEY.",
    cl.LicenseError: "DaVinci Configurator has no license. Contact your license admin.",
}
