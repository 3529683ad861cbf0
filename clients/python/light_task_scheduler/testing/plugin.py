"""The plugin that pytest loads by its entry point. No other module imports pytest."""

import contextlib
from collections.abc import Iterator

import pytest

from .scheduler import Scheduler


@pytest.fixture(scope="session")
def _lts_server() -> Iterator[Scheduler]:
    with contextlib.closing(Scheduler()) as scheduler:
        yield scheduler


@pytest.fixture(autouse=True)
def _lts_first(request: pytest.FixtureRequest) -> None:
    """Starts `lts` before the test's other fixtures, so that an application that they start calls no real scheduler."""
    if "lts" in request.fixturenames:
        request.getfixturevalue("lts")


@pytest.fixture
def lts_outbox() -> str | None:
    """Override it with the URL of a test database, or an alias of Django. `lts` empties and relays its lts_submit."""
    return None


@pytest.fixture
def lts(_lts_server: Scheduler, lts_outbox: str | None) -> Iterator[Scheduler]:
    """An empty scheduler whose time stands still. During the test, every Client of this process calls it."""
    _lts_server.outbox = lts_outbox
    with _lts_server:
        yield _lts_server
