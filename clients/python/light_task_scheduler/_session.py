"""Decides what a worker sends and when.

It awaits at most one call of each kind, so that none delays another: ends, which also take tasks for the slots that
they free, and short ones ahead; extensions; and the poll of idle slots. An end is repeated until it is answered. After
a failure, the next report of an attempt has no log lines, so that they never cost a lease or a result. Lines that are
left follow the end.

A frozen gateway stays in a load balancer's rotation. So while reports have no reply, spare calls repeat them, and the
first reply counts. The first call stays open, because it may only be slow, and it alone carries log lines and a poll.
"""

import random
import time
from collections.abc import Callable, Iterable
from functools import cached_property, partial
from typing import Any

from ._attempt import Attempt
from ._errors import LtsError, ends_polling
from ._exchange import Exchange
from ._http import CALL_TIMEOUT, retry_pause
from ._jobs import MAX_CALL_BYTES
from ._logs import logger
from ._pool import Pool
from ._reactor import Lane, Reactor
from ._values import Json, encode

# A shutdown waits for the open poll, because tasks whose reply is dropped would be lost until their lease ends.
_POLL_WAIT = 2.0
# Ends wait for the attempts that the last call has taken, so that short jobs share the next one. They wait as long as
# that call took, up to this time.
_MAX_GATHER_SECONDS = 0.02
_MIN_CALL_BYTES = 4_096
_MAX_ITEMS = 1_000
# Failed tries after which log lines, or a result that is too large for a proxy, are given up.
_MAX_TRIES = 5
_MAX_SPARE_PAUSE = 2.0
# Speed of the slowest supported link. Copies of a large request must not crowd out the first.
_BYTES_PER_SECOND = 100_000


class _Call:
    def __init__(self, kind: str, items: dict[Attempt, Json], asked: int, spare_pause: float) -> None:
        self.kind, self.items, self.asked = kind, items, asked
        self.sent_at = time.monotonic()
        self.spare_at = self.sent_at + spare_pause
        self.has_spares = False

    @cached_property
    def spare_items(self) -> dict[Attempt, Json]:
        return {each: {key: item[key] for key in item if key != "logs"} for each, item in self.items.items()}

    @cached_property
    def upload_seconds(self) -> float:
        return len(encode(list(self.spare_items.values()))) / _BYTES_PER_SECOND


class Session:
    def __init__(self, reactor: Reactor, exchange: Exchange, pool: Pool, offer: Json) -> None:
        self._exchange, self._pool, self._offer = exchange, pool, offer
        self._lease: float = offer["lease"] / 1000
        self._reactor = reactor
        self._lanes = [Lane(reactor) for _ in range(3)]
        self._goodbye_lane = Lane(reactor)
        self._awaited: dict[str, _Call] = {}
        #: The refusal of a poll, which ends the worker.
        self.refusal: LtsError | None = None
        self._gather_until = 0.0
        self._last_taken: list[Attempt] = []
        # Attempts whose end is stored, but not all their log lines.
        self._trailing: set[Attempt] = set()
        # The ends whose slots the open call has asked tasks for.
        self._ends_with_poll = 0
        self._max_bytes = MAX_CALL_BYTES
        self._poll_failures = 0
        self._poll_at = self._warn_at = 0.0

    @property
    def pool(self) -> Pool:
        return self._pool

    @property
    def is_idle(self) -> bool:
        return not (self._pool.ended or self._pool.ahead or self._trailing or self._pool.reserved)

    def wake_times(self) -> list[float]:
        """Returns the times at which `end_and_take` may have work although no message has come."""
        return [self._gather_until, self._pool.ahead[0].begin_by if self._pool.ahead else 0]

    @property
    def is_saying_goodbye(self) -> bool:
        return self._goodbye_lane.open_calls > 0

    def say_goodbye(self, is_gone: bool) -> None:
        """Makes one try. Without it, the server only lists the worker for longer, so errors are ignored."""
        self._goodbye_lane.start(partial(self._exchange.leave_group, is_gone), lambda reply: None)

    def end_and_take(self, now: float) -> None:
        pool = self._pool
        pool.begin_queued(now)
        is_gathering = now < self._gather_until and not all(each.end for each in self._last_taken)
        if not ("ends" in self._awaited or is_gathering):
            if items := self._items("ends", (each for each in pool.ended if self._can_end(each, now))):
                poll = None if any(each.failures for each in items) else self._poll(len(items), not pool.reserved)
                self._ends_with_poll = len(items) if poll and poll["max_tasks"] else 0
                self._start("ends", items, poll)
        if "poll" not in self._awaited and now >= self._poll_at and (poll := self._poll(self._ends_with_poll)):
            self._start("poll", {}, poll)

    def send_spares(self, now: float) -> None:
        for call in self._awaited.values():
            if call.items and now >= call.spare_at and now >= call.spare_at + call.upload_seconds:
                call.has_spares, call.spare_at = True, now + self._spare_pause()
                self._send(call.kind, call.spare_items, None, partial(self._on_spare_reply, call, now))

    def extend(self, now: float) -> None:
        if "extends" in self._awaited:
            return
        due = [each for each in (*self._pool.running.values(), *self._trailing) if now >= each.extend_at]
        due += [each for each in self._pool.ended if each.lines and not each.failures and not each.lines_in_flight]
        if items := self._items("extends", sorted(due, key=lambda each: each.renewed_at)):
            self._start("extends", items, None)

    def _can_end(self, attempt: Attempt, now: float) -> bool:
        """Whether an end is due. While calls work and the lease is safe, the log lines go first."""
        if now < attempt.end_at:
            return False
        if not attempt.lines or attempt.failures or now > min(attempt.renewed_at + self._lease / 2, attempt.limit_at):
            return True
        return not attempt.lines_in_flight and len(attempt.lines.first(self._max_bytes // 2)) == len(attempt.lines)

    def _poll(self, ends: int, wants_ahead: bool = False) -> Json | None:
        """Returns a poll for the free slots. A result keeps its slot until it is sent, so that none pile up."""
        pool = self._pool
        count = max(0, min(pool.free - len(pool.ahead) - len(pool.ended) + ends, _MAX_ITEMS))
        if pool.is_closing or not (count or wants_ahead):
            return None
        unwanted = pool.unwanted_types()
        types = [each for each in self._offer["types"] if each not in unwanted]
        if unwanted and not types:
            return None
        # The other types may soon be wanted again.
        wait = _POLL_WAIT / 10 if unwanted else _POLL_WAIT
        declared = self._offer["type_rules"]
        rules = [declared[each] for each in types if each in declared]
        poll = {**self._offer, "types": types, "type_rules": rules, "max_tasks": count, "wait": round(wait * 1000)}
        return {**poll, "held": min(len(pool.ahead), _MAX_ITEMS)} if wants_ahead else poll

    def _items(self, kind: str, attempts: Iterable[Attempt]) -> dict[Attempt, Json]:
        """Returns the reports that fit into one call. Log lines get at most half of it."""
        items: dict[Attempt, Json] = {}
        size = 0
        for attempt in attempts:
            if kind == "ends" and attempt.end:
                item = {**attempt.name, **attempt.end}
            else:
                item = {**attempt.name, **attempt.progress, "waiting": bool(attempt.awaited_type)}
            room = self._max_bytes // 2 - size
            if attempt.lines and room > 0 and not (attempt.failures or attempt.lines_in_flight):
                item["logs"] = attempt.lines.first(room)
            size += len(encode(item))
            if items and (size > self._max_bytes or len(items) == _MAX_ITEMS):
                break
            attempt.lines_in_flight += len(item.get("logs", ()))
            items[attempt] = item
        return items

    def _start(self, kind: str, items: dict[Attempt, Json], poll: Json | None) -> None:
        call = self._awaited[kind] = _Call(kind, items, poll["max_tasks"] if poll else 0, self._spare_pause())
        self._pool.reserved += call.asked
        self._send(kind, items, poll, partial(self._on_reply, call))

    def _spare_pause(self) -> float:
        # With equal pauses, round robin could give one kind of call the frozen gateway each time.
        return min(self._lease / 30, _MAX_SPARE_PAUSE) * random.uniform(0.5, 1)

    def _send(self, kind: str, items: dict[Attempt, Json], poll: Json | None, then: Callable[[Any], None]) -> None:
        request: Json = {kind: list(items.values())} if items else {}
        if poll:
            request["poll"] = poll
        # A console that hangs must leave time to reach the next one within the lease.
        timeout = min(self._lease / 3, CALL_TIMEOUT) if items else CALL_TIMEOUT
        lane = next((each for each in self._lanes if not each.open_calls), None)
        if lane is None:
            self._lanes.append(lane := Lane(self._reactor))
        lane.start(partial(self._exchange.call, request, timeout), then)

    def _on_reply(self, call: _Call, reply: Json | Exception) -> None:
        self._pool.reserved -= call.asked
        if self._awaited.get(call.kind) is call:
            self._settle(call, call.items, call.sent_at, reply)
        else:
            self._settle_lines(call, reply)
        if isinstance(reply, Exception):
            return
        # A late reply may have used up a part of its leases.
        leased_at = min(time.monotonic(), call.sent_at + _POLL_WAIT) if call.kind == "poll" else call.sent_at
        taken = [Attempt(task, self._lease, leased_at) for task in reply.get("tasks", ())]
        self._pool.take(taken, reply.get("recall", False))
        if call.kind == "ends":
            self._last_taken = taken

    def _on_spare_reply(self, call: _Call, sent_at: float, reply: Json | Exception) -> None:
        if self._awaited.get(call.kind) is call and not isinstance(reply, Exception):
            self._settle(call, call.spare_items, sent_at, reply)

    def _settle_lines(self, call: _Call, reply: Json | Exception) -> None:
        """Handles the log lines of a call that a spare one has overtaken."""
        for index, (attempt, item) in enumerate(call.items.items()):
            if "logs" not in item:
                continue
            if isinstance(reply, Exception) or reply[call.kind][index].get("error", {}).get("retryable"):
                self._plan_retry(attempt, item)
            else:
                self._drop_sent_lines(attempt)

    def _settle(self, call: _Call, items: dict[Attempt, Json], at: float, reply: Json | Exception) -> None:
        now, kind = time.monotonic(), call.kind
        del self._awaited[kind]
        if kind == "ends":
            self._ends_with_poll, self._gather_until = 0, now + min(now - at, _MAX_GATHER_SECONDS)
        if isinstance(reply, Exception):
            # The only JobTracker grants a whole lease when it is back.
            if kind == "extends" and self._exchange.is_lone_server_down(reply):
                for attempt in items:
                    attempt.renewed_at = at
            return self._on_failure(kind, items, reply)
        self._poll_failures = 0
        self._max_bytes = min(self._max_bytes + 256, MAX_CALL_BYTES)
        for (attempt, item), answer in zip(items.items(), reply.get(kind, ())):
            error = answer.get("error")
            if error and error.get("retryable"):
                self._plan_retry(attempt, item)
                if attempt.failures >= _MAX_TRIES:
                    self._warn(error)
            else:
                self._on_answer(call, attempt, item, answer, at)

    def _on_answer(self, call: _Call, attempt: Attempt, item: Json, answer: Json, sent_at: float) -> None:
        if "logs" in item:
            self._drop_sent_lines(attempt)
        if call.kind == "ends":
            del self._pool.ended[attempt]
            may_be_over = attempt.failures or call.has_spares or item.get("not_begun")
            if "error" in answer or answer.get("was_over") and not may_be_over:
                cause = answer.get("error", "its attempt was over")
                logger.error("the result of run %s may not count: %s", attempt.instance_id, cause)
            if attempt.lines:
                self._trailing.add(attempt)
        else:
            stop = "OVER" if "error" in answer else answer.get("stop", "").removeprefix("STOP_REASON_")
            attempt.server_stop = stop or attempt.server_stop
            if stop in ("", "CANCELLED"):
                attempt.renewed_at = sent_at
            attempt.plan_extension(sent_at)
        attempt.failures = 0
        has_backlog = not attempt.lines_in_flight and len(attempt.lines) > (0 if attempt.end else 100)
        if has_backlog or attempt.awaited_type and not item.get("waiting"):
            attempt.extend_at = 0

    def _on_failure(self, kind: str, items: dict[Attempt, Json], error: Exception) -> None:
        if kind == "poll":
            self._poll_failures += 1
            self._poll_at = time.monotonic() + retry_pause(self._poll_failures)
            if isinstance(error, LtsError) and ends_polling(error):
                self.refusal = error
                return
        self._warn(error)
        if isinstance(error, LtsError) and error.status == 413:
            self._shrink(items)
        for attempt, item in items.items():
            self._plan_retry(attempt, item)

    def _shrink(self, items: dict[Attempt, Json]) -> None:
        """Adapts to a proxy that refuses large requests."""
        size = len(encode(list(items.values())))
        if size <= _MIN_CALL_BYTES:
            return
        self._max_bytes = max(size // 4, _MIN_CALL_BYTES)
        for attempt, item in items.items():
            if len(items) == 1 and "outcome" in item and attempt.end and attempt.failures >= _MAX_TRIES:
                outcome = "FAILED" if item["outcome"] == "SUCCESS" else item["outcome"]
                text = attempt.end.pop("result", item["message"])
                message = f"a proxy refuses the result of {size} bytes, which begins: {text[:200]}"
                attempt.end.update(outcome=outcome, message=message)

    def _plan_retry(self, attempt: Attempt, item: Json) -> None:
        attempt.extend_at = time.monotonic() + min(retry_pause(attempt.failures), self._lease / 10)
        attempt.failures += 1
        if "outcome" in item:
            attempt.end_at = attempt.extend_at
        if "logs" in item:
            attempt.log_failures += 1
            if attempt.log_failures >= _MAX_TRIES:
                logger.warning("%d log lines of run %s are dropped", attempt.lines_in_flight, attempt.instance_id)
                self._drop_sent_lines(attempt)
            attempt.lines_in_flight = 0

    def _drop_sent_lines(self, attempt: Attempt) -> None:
        attempt.lines.remove_first(attempt.lines_in_flight)
        attempt.lines_in_flight = attempt.log_failures = 0
        if not attempt.lines:
            self._trailing.discard(attempt)

    def _warn(self, error: object) -> None:
        if time.monotonic() >= self._warn_at:
            self._warn_at = time.monotonic() + 30
            logger.warning("a call has failed and will be repeated: %s", error)
