"""Which ends are crashes. Their seats are returned as crashed, so that the restart is free."""

from __future__ import annotations

import concurrent.futures
import sys
import threading

_LAST_ERROR = "last_exc" if sys.version_info >= (3, 12) else "last_value"


def is_crash(error: BaseException | None) -> bool:
    """Whether it is a crash if this leaves a block, or ends the program."""
    if sys.version_info >= (3, 11) and isinstance(error, BaseExceptionGroup):  # noqa: F821
        return any(map(is_crash, error.exceptions))
    # SystemExit, KeyboardInterrupt and the cancellations of event loops are no Exception.
    return isinstance(error, Exception) and not isinstance(error, concurrent.futures.CancelledError)


def program_has_crashed() -> bool:
    """Whether an uncaught error has ended the main thread. No hook is needed to learn that."""
    error: BaseException | None = getattr(sys, _LAST_ERROR, None)
    if error is None or error.__traceback__ is None or hasattr(sys, "ps1"):
        return False  # an interactive session outlives its errors
    if threading.main_thread().is_alive():
        return False  # so does a program that embeds Python
    # Tkinter, pytest and others note errors there that they have caught, further up the stack.
    return error.__traceback__.tb_frame.f_back is None and is_crash(error)
