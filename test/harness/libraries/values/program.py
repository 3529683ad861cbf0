"""The test program of `suite.ts` for the Python library."""

import enum
import json
import math
import sys
import threading
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, date, datetime
from decimal import Decimal
from typing import Any, Literal

from light_task_scheduler import App, Client, JobFailed, Worker, current_job

PLACES = ("payload", "step", "replay", "part", "result", "input")
client = Client(sys.argv[1])
workers: dict[str, tuple[Worker, threading.Thread]] = {}


class Plan(enum.Enum):
    FREE = "free"
    PRO = "pro"


@dataclass
class Customer:
    name: str


@dataclass
class Line:
    sku: str
    count: int


@dataclass
class Order:
    customer: Customer
    lines: list[Line]
    note: str | None = None


@dataclass
class Paid:
    cents: int
    kind: Literal["paid"] = "paid"


@dataclass
class Shipped:
    at: datetime
    kind: Literal["shipped"] = "shipped"


@dataclass
class Row:
    id: int


@dataclass
class NotedRow(Row):
    note: str


ROWS: dict[str, tuple[Any, object]] = {
    "empty text": (str, ""),
    "Chinese name": (str, "张伟"),
    "emoji": (str, "👨‍👩‍👧 🇯🇵"),
    "Windows path": (str, r'C:\new\table "x".csv'),
    "URL": (str, "https://example.com/a%20b?q=1&r=<2>#top"),
    "lines": (str, "a\r\n\tb\u2028  "),
    "digits as text": (str, "007"),
    "JSON as text": (str, '{"a": 1.0}'),
    "null as text": (str, "null"),
    "CSV of 5,000 rows": (str, "".join(f'{at},张伟,"Müller, Anna",100.00,2026-01-01\n' for at in range(5_000))),
    "text of 900 KB": (str, "日" * 300_000),
    "zero": (int, 0),
    "negative": (int, -42),
    "id of 64 bits": (int, 2064875200729235458),
    "amount": (Decimal, Decimal("100.00")),
    "tiny amount": (Decimal, Decimal("0.00000010")),
    "float": (float, 0.1 + 0.2),
    "huge float": (float, 1.7976931348623157e308),
    "false": (bool, False),
    "instant": (datetime, datetime(2026, 3, 29, 1, 30, 0, 123_000, UTC)),
    "day": (date, date(2028, 2, 29)),
    "UUID": (uuid.UUID, uuid.UUID("0190a6f2-7c1e-7b3a-9f4d-2e5c8a1b6d70")),
    "bytes": (bytes, bytes(range(256))),
    "enum": (Plan, Plan.PRO),
    "empty list": (list[str], []),
    "list with a gap": (list[int | None], [1, None, 3]),
    "map": (dict[str, int], {"b": 1, "a.b": 2, "": 3, "键": 4}),
    "nested record": (Order, Order(Customer("张伟"), [Line("A-1", 2), Line("B-2", 0)])),
    "subtypes": (list[Paid | Shipped], [Paid(1), Shipped(datetime.fromtimestamp(0, UTC))]),
    "embeddings": (list[list[float]], [[math.sin(seed + at) for at in range(1_536)] for seed in (1, 2, 3)]),
}


def carrier(app: App, name: str, hint: Any, original: object) -> Callable[[], list[str]]:
    """Registers the jobs for one value, submits them, and returns the function that awaits their places."""
    seen: dict[str, str] = {}

    def see(place: str, got: object) -> None:
        # Unlike ==, the text tells 100.00 from 100, and 0 from False.
        seen[place] = place if repr(got) == repr(original) else f"{place}: {got!r:.200}"

    @app.job(f"{name}-echo")
    def echo(value: hint) -> hint:
        return value

    @app.job(f"{name}-carry", durable=True)
    def carry(value: hint) -> hint:
        run = current_job()
        see("payload", value)
        see("step" if run.attempt == 1 else "replay", run.step("keep", lambda key: value, returns=hint))
        run.sleep("replay", "2s")
        see("part", echo.result(run.run_parts("echo", [echo.part("echo", value)]).results()[0]))
        return value

    @app.job(f"{name}-pass")
    def pass_on(value: hint) -> dict[str, hint]:
        return {"value": value}

    @app.job(f"{name}-last")
    def last(value: hint) -> None:
        see("input", value)

    first = pass_on.step(original)
    carried, passed = carry.submit(original), app.workflow(name, first, last.step().input(first)).submit()

    def places() -> list[str]:
        try:
            see("result", carried.result())
            passed.result()
        except Exception as error:
            return [f"{error!r:.500}"]
        return [seen[place] for place in PLACES if place in seen]

    return places


def start_worker(app: App, node: str, threads: int = 1) -> str:
    worker = app.worker(node_id=node, threads=threads)
    workers[node] = worker, threading.Thread(target=worker.run, daemon=True)
    workers[node][1].start()
    return "ok"


def carry_values(group: str) -> str:
    app = App(client, group)
    carriers = {row: carrier(app, f"v{at}", *ROWS[row]) for at, row in enumerate(ROWS)}
    start_worker(app, group, 4)
    return json.dumps({row: places() for row, places in carriers.items()})


def return_large(group: str) -> str:
    app = App(client, group)
    large = app.job("large", retries=3)(lambda: "x" * 1_100_000)
    start_worker(app, group)
    try:
        return f"succeeded with {len(large.submit().result())}"
    except JobFailed as error:
        return error.message


def purge_of(group: str, release: str) -> tuple[App, Callable[[str], object]]:
    """Returns the app of a release, and the function that submits its payload under a task id."""

    def first(days: int) -> str:
        return f"{release} {days}"

    def added(days: int, dry_run: bool = False) -> str:
        return f"{release} {days} {json.dumps(dry_run)}"

    def required(days: int, region: str) -> str:
        return f"{release} {days} {region}"

    def renamed(keep_days: int) -> str:
        return f"{release} {keep_days}"

    def both(keep_days: int | None = None, days: int | None = None) -> str:
        return f"{release} {keep_days or days}"

    def rows(rows: list[Row]) -> str:
        return f"{release} {len(rows)}"

    def notes(rows: list[NotedRow]) -> str:
        return f"{release} {len(rows)}"

    releases: dict[str, tuple[Callable[..., str], dict[str, Any], list[object]]] = {
        "first": (first, {}, [3650]),
        "added": (added, {}, [3650, True]),
        "required": (required, {}, [3650, "eu"]),
        "removed": (first, {"removed": ["dry_run"]}, [3650]),
        "partial": (first, {"partial_payload": True}, [3650]),
        "renamed": (renamed, {}, [3650]),
        "both": (both, {}, [3650]),
        "rows": (rows, {}, [[Row(1)]]),
        "notes": (notes, {}, [[NotedRow(1, "x")]]),
        "unnoted": (rows, {"removed": ["rows.note"]}, [[Row(1)]]),
    }
    function, options, arguments = releases[release]
    app = App(client, group)
    purge = app.job("purge", **options)(function)
    return app, lambda task: purge.using(task_id=task).submit(*arguments)


def stop(node: str) -> str:
    worker, thread = workers.pop(node)
    worker.stop()
    thread.join()
    return "ok"


def submit(group: str, task: str, release: str) -> str:
    purge_of(group, release)[1](task)
    return "ok"


COMMANDS: dict[str, Callable[..., str]] = {
    "values": carry_values,
    "large": return_large,
    "start": lambda group, node, release: start_worker(purge_of(group, release)[0], node),
    "stop": stop,
    "submit": submit,
}

for line in sys.stdin:
    command, *words = line.split()
    print("=", COMMANDS[command](*words), flush=True)
