"""All exceptions and nothing else, for a vendor's package to import with ``*``."""

from ._codes import *  # noqa: F403
from ._errors import ClientClosedError as ClientClosedError
from ._errors import ConfigError as ConfigError
from ._errors import LeaseLapsedError as LeaseLapsedError
from ._errors import LicenseError as LicenseError
from ._errors import NotBorrowedError as NotBorrowedError
from ._errors import RefusalError as RefusalError
from ._errors import TokenError as TokenError
from ._errors import TokenExpiredError as TokenExpiredError
from ._errors import TokenIssuerError as TokenIssuerError
from ._errors import TokenNotYetError as TokenNotYetError
from ._errors import UnfinishedError as UnfinishedError
