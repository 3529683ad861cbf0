"""The time and the address that a test server gives to all clients of this process."""

import time
from pathlib import Path

from ._http import Consoles


class Played:
    #: Gets the calls of every Client during a test, so that none reaches the application's real scheduler.
    consoles: Consoles | None = None
    #: Holds the time of the test server in milliseconds.
    clock_file: Path | None = None
    #: Whether the test server relays a table lts_submit.
    has_outbox = False


def now_ms() -> int:
    """Returns the time of day in milliseconds since 1970."""
    clock_file = Played.clock_file
    return time.time_ns() // 1_000_000 if clock_file is None else int(clock_file.read_text())
