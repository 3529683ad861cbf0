"""Lets a call about a new run wait for the relay, because just after a commit the job is still in lts_submit."""

import asyncio
import time
from collections.abc import Awaitable, Callable

from .._errors import LtsError
from .._played import now_ms


_NEW_ID_MS = 5_000
_MAX_WAIT_SECONDS = 2.0
_PAUSE_SECONDS = 0.05


def once_arrived[Reply](instance_id: str, call: Callable[[], Reply]) -> Reply:
    began_at = time.monotonic()
    while True:
        try:
            return call()
        except LtsError as error:
            if not _may_arrive(instance_id, error, began_at):
                raise
        time.sleep(_PAUSE_SECONDS)


async def aonce_arrived[Reply](instance_id: str, call: Callable[[], Awaitable[Reply]]) -> Reply:
    began_at = time.monotonic()
    while True:
        try:
            return await call()
        except LtsError as error:
            if not _may_arrive(instance_id, error, began_at):
                raise
        await asyncio.sleep(_PAUSE_SECONDS)


def _may_arrive(instance_id: str, error: LtsError, began_at: float) -> bool:
    waited = time.monotonic() - began_at
    if error.reason != "INSTANCE_NOT_FOUND" or waited > _MAX_WAIT_SECONDS:
        return False
    # The server has accepted the id as a UUIDv7, which begins with its time.
    return now_ms() - int(instance_id.replace("-", "")[:12], 16) < _NEW_ID_MS + waited * 1000
