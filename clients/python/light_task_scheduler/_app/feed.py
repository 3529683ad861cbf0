"""Reads the feed of a run."""

import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Literal

from .._client import Client
from .._errors import LtsError
from .._values import Json
from .status import RunState

# The longest wait that ReadFeed takes.
_MAX_WAIT_SECONDS = 10.0


@dataclass(frozen=True)
class FeedItem:
    """An item of a run's feed."""

    #: "begin" says that an attempt or a try starts, or starts over: discard the earlier values with this `step`.
    kind: Literal["value", "begin", "end"]
    #: Place of the item, for `after`.
    cursor: str
    attempt: int = 0
    #: Name of the durable step. Empty outside of steps.
    step: str = ""
    #: The emitted value, in plain dicts and lists.
    value: Any = None
    #: The final state of the run, in the item "end".
    state: RunState | None = None
    #: The first line of the error of a failed or lost run, in the item "end".
    message: str = ""


class FeedReader:
    def __init__(self, client: Client, find_run: Callable[[], Json], after: str) -> None:
        self._client, self._find_run, self._after = client, find_run, after
        self._run: Json = {}
        self.has_ended = False

    def next_page(self) -> list[FeedItem]:
        """Waits for the next items. Returns none after some seconds, also in an outage."""
        try:
            if not self._run:
                run = self._find_run()
                self._run = {"instance_id": run["instance_id"], "node_group": run["job"]["node_group"]}
            wait = round(1000 * min(_MAX_WAIT_SECONDS, self._client._timeout / 3))
            page = self._client.call("JobService/ReadFeed", {**self._run, "after": self._after, "wait": wait})
        except LtsError as error:
            if not error.is_transient:
                raise
            time.sleep(0.1)
            return []
        items = [_item_of(each) for each in page.get("items", [])]
        self._after = items[-1].cursor if items else self._after
        self.has_ended = page.get("ended", False)
        return items


def _item_of(item: Json) -> FeedItem:
    return FeedItem(
        kind=item["kind"].removeprefix("FEED_ITEM_KIND_").lower(),
        cursor=item["cursor"],
        attempt=item.get("attempt", 0),
        step=item.get("step", ""),
        value=json.loads(item.get("json", "null")),
        state=item.get("state", "").removeprefix("INSTANCE_STATE_") or None,
        message=item.get("message", ""),
    )
