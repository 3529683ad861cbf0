"""Reads the calls that answer page by page."""

from collections.abc import AsyncIterator, Iterator

from .._client import Client
from .._threads import off_loop
from .._values import Json


def pages(client: Client, method: str, request: Json) -> Iterator[Json]:
    """Makes each call only when its page is needed. A page can be empty although another follows."""
    token = ""
    while True:
        page = client.call(method, {**request, "page_token": token})
        yield page
        if not (token := page.get("next_page_token", "")):
            return


async def apages(source: Iterator[Json]) -> AsyncIterator[Json]:
    """Reads pages without blocking the event loop."""
    while (page := await off_loop(lambda: next(source, None))) is not None:
        yield page
