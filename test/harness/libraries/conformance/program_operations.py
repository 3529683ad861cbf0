"""The job types and actions of the Python test program that operate-cases.ts and option-cases.ts specify."""

import asyncio
import os
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

from light_task_scheduler import App, DoNotRetry, JobOptions, Step, current_job

NEW_YEAR = datetime(2040, 1, 1, tzinfo=UTC)
JOBS: dict[str, JobOptions] = {
    "priority": {"priority": 7},
    "at": {"at": NEW_YEAR},
    "backoff": {"retries": 4, "backoff": True, "retry_delay": "1s", "max_retry_delay": "1m", "jitter": 0.25},
    "retry-delay": {"retries": 1, "retry_delay": "5s"},
    "timeout": {"timeout": timedelta(seconds=90)},
    "start-within": {"start_within": "1h"},
    "at-most-once": {"on_worker_loss": "FAIL"},
    "max-lost": {"max_lost": 5},
    "key": {"limit_key": "客户 7"},
    "request-id": {"request_id": "order/7"},
    "texts": {"title": "Rechnung März", "description": "For the tax office"},
    "params": {"params": {"region": "eu"}},
    "replace": {"replace_on_exist": True},
    "ignore": {"ignore_on_exist": True},
    "debounce": {"debounce": "2h", "max_debounce": "3h"},
    "result-to": {"result_to": "shop"},
    "tags": {"tags": ["gpu"]},
    "shards": {"shards": 3},
    "broadcast": {"broadcast": True},
}
SCHEDULES: dict[str, JobOptions] = {
    "nightly": {
        "cron": "30 1 * * *", "time_zone": "Asia/Shanghai", "priority": 1, "period": "DAY", "calendar": "work-days",
        "calendar_shift": "NEXT",
    },
    "fixed-delay": {"every": "1h", "fixed_delay": True},
    "limited": {"every": "1h", "start_time": NEW_YEAR, "end_time": NEW_YEAR + timedelta(days=1)},
    "serial": {"every": "1h", "overlap": "SERIAL", "misfire": "SKIP"},
}  # fmt: skip


@dataclass
class Receipt:
    total: int


def unserved_bill(order: int) -> None:
    raise NotImplementedError


class Operator:
    """With `is_async`, the actions use the async twin of each call."""

    def __init__(self, app: App, effects: str, note: Callable[[str, Any], None], is_async: bool) -> None:
        self.app, self.is_async = app, is_async

        @app.job("bill")
        def bill(order: int) -> Receipt:
            note("start", current_job())
            current_job().log(f"charging {order}")
            if not os.path.exists(f"{effects}.pay-{order}"):
                raise DoNotRetry("not paid")
            note("done", current_job())
            return Receipt(2 * order)

        @app.job("inbox", durable=True)
        def inbox(order: int) -> int:
            items = [current_job().receive(name, "item") for name in ("first", "second")]
            note("done", current_job())
            return order + sum(int(item.value) for item in items if item)

        self.bill, self.inbox = bill, inbox

    def actions(self) -> dict[str, Callable[[object, Any], str]]:
        methods: list[Callable[[str, int], object]] = [
            self.failed, self.retry_all, self.retry, self.cancel_all, self.logs, self.rest, self.send, self.trigger,
            self.backfill, self.apply, self.options,
        ]  # fmt: skip

        def action_of(method: Callable[[str, int], object]) -> Callable[[object, Any], str]:
            return lambda task, action: str(method(action.get("text", ""), action.get("count", 0)))

        return {method.__name__.replace("_", "-"): action_of(method) for method in methods}

    def either[**Arguments, Value](
        self, plain: Callable[Arguments, Value], twin: Callable[Arguments, Coroutine[Any, Any, Value]]
    ) -> Callable[Arguments, Value]:
        return (lambda *args, **kwargs: asyncio.run(twin(*args, **kwargs))) if self.is_async else plain

    def items[Item](self, plain: Iterator[Item], twin: AsyncIterator[Item]) -> list[Item]:
        async def collect() -> list[Item]:
            return [item async for item in twin]

        return asyncio.run(collect()) if self.is_async else list(plain)

    def failed(self, key: str, count: int) -> str:
        bill = self.bill
        listed = self.items(bill.list(open_failures=True, limit_key=key), bill.alist(open_failures=True, limit_key=key))
        orders = [order for each in listed if isinstance(order := each.arguments["order"], int)]
        return ",".join(map(str, sorted(orders)))

    def retry_all(self, key: str, count: int) -> int:
        return len(self.either(self.bill.retry_all, self.bill.aretry_all)(limit_key=key).runs)

    def retry(self, run_id: str, count: int) -> int:
        run = self.bill.run(run_id)
        return self.either(run.retry, run.aretry)().result().total

    def cancel_all(self, key: str, count: int) -> int:
        return self.either(self.bill.cancel_all, self.bill.acancel_all)(limit_key=key)

    def logs(self, run_id: str, count: int) -> str:
        run = self.bill.run(run_id)
        return ",".join(line.text for line in self.items(run.logs(), run.alogs()))

    def rest(self, text: str, count: int) -> str:
        self.either(current_job().rest_key, current_job().arest_key)("1h")
        return "rests"

    def send(self, task_id: str, item: int) -> str:
        job, app = self.inbox.using(task_id=task_id).job(100), self.app
        run = asyncio.run(app.asend_or_start(job, "item", item)) if self.is_async else None
        return (run or app.send_or_start(job, "item", item)).instance_id

    def trigger(self, period: str, count: int) -> str:
        schedules = self.app.schedules
        return self.either(schedules.trigger, schedules.atrigger)("monthly", period=period).instance_id

    def backfill(self, periods: str, count: int) -> int:
        return len(self.either(self.app.schedules.backfill, self.app.schedules.abackfill)("monthly", periods))

    def apply(self, group: str, revision: int) -> str:
        app = App(self.app.client, group)
        app.job("bill")(unserved_bill).using(task_id="yearly", cron="0 0 1 1 *").schedule(1)
        applied = self.either(app.apply, app.aapply)(self.app.group, revision)
        changes = sorted(f"{each.outcome} {each.group}" for each in applied.changes)
        return "superseded" if applied.superseded else ",".join(changes)

    def options(self, text: str, count: int) -> str:
        app = App(self.app.client, f"{self.app.group}-idle")
        bill = app.job("bill")(unserved_bill)
        for task_id, options in JOBS.items():
            bill.using(task_id=task_id).using(**options).submit(1)
        for task_id, options in SCHEDULES.items():
            app.schedules.put(bill.using(task_id=task_id).using(**options).job(1))
        charge = bill.step(1).named("charge")
        review = Step.approval("review", "Ship it?", timeout="1h").only_if(charge, "total", above=100)
        paid = Step.signal("paid", timeout="2h").only_if(charge, "total", equals=2)
        pause = Step.pause("pause", "1m").after(paid)
        refund = bill.step(1).named("refund").after(review, when="FAILURE").undoes(charge)
        app.workflow("order", charge, review, paid, pause, refund, task_id="workflow").submit()
        return "made"
