"""The plugin that pytest loads by its entry point. No other module imports pytest."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

import pytest

from .scheduler import Scheduler


@pytest.fixture(scope="session")
def _lts_server() -> Iterator[Scheduler]:
    with contextlib.closing(Scheduler()) as scheduler:
        yield scheduler


@pytest.fixture
def lts(_lts_server: Scheduler) -> Iterator[Scheduler]:
    """An empty scheduler whose time stands still. During the test, every Client of this process calls it."""
    with _lts_server:
        yield _lts_server
