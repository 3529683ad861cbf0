"""The test program of the Python library, as suite.ts specifies it. Its first argument is processes, threads or app.

With app, the type `obey` is a typed job, `steps` is async, and the worker runs on the program's event loop.
"""

import asyncio
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any, NoReturn

from light_task_scheduler import (
    App, BatchFailed, Client, DoNotRetry, EndedRun, FeedItem, LtsError, PartFailed, RetryLater, Sleep, Stopped,
    current_job,
)
from light_task_scheduler._task import Task
from program_operations import Operator
from program_steps import add_steps_job

kind, mode, options = sys.argv[1], sys.argv[2], json.loads(sys.argv[3])
CUT_TEXT = "Vielen Dank für alles \ud83d"


def note(event: str, task: Task) -> None:
    with open(options["effects"], "a", encoding="utf-8") as effects:
        effects.write(f"{event} {task.task_id} {task.attempt}\n")


def throw(error: BaseException) -> NoReturn:
    raise error


def hold(task: Task, sleep: Callable[[float], None]) -> str:
    while not os.path.exists(f"{options['effects']}.{task.task_id}"):
        note("tick", task)
        sleep(0.1)
    return "released"


def swallow(task: Task, action: Any) -> str:
    try:
        return hold(task, task.sleep)
    except Stopped:
        if action["text"] == "done":
            task.mark_done()
        return "stopped"


def save(task: Task, action: Any) -> object:
    if task.checkpoint is None:
        task.save(action["text"])
        raise Sleep(0.001)
    return task.checkpoint


def log(task: Task, action: Any) -> str:
    for number in range(action["count"]):
        task.log(f"{number} {action['text']}")
    task.progress(0.5)
    return hold(task, task.sleep)


def burst(task: Task, action: Any) -> str:
    for number in range(action["count"]):
        level: Any = "WARN" if number % 10 == 0 else "ERROR" if number % 1000 == 999 else "INFO"
        task.log(f"{number} {action['text']}", level)
    task.progress(0.5)
    return hold(task, task.sleep)


def parts(task: Task, action: Any) -> str:
    given = [{"name": name, "type": "obey", "payload_json": each} for name, each in action["parts"].items()]
    if action.get("wait"):
        return ",".join(sorted(f"{part.name}={part.result}" for part in task.run_parts("all", given).results()))
    task.add_parts(given)
    return "added"


def returning(text: str) -> dict[str, Any]:
    return {"type": "obey", "payload_json": {"do": "return", "text": text}}


def batches(task: Task, action: Any) -> str:
    names = action["text"].split("\n")
    ended = [task.run_parts(name, [{"name": f"member-{at}", **returning(name)}]) for at, name in enumerate(names)]
    return "\n".join(part.result for batch in ended for part in batch.results())


def keyed(task: Task, action: Any) -> str:
    held = {"as_job": True, "type": "obey", "payload_json": {"do": "hold"}}
    given = [{"name": f"keyed-{at}", "limit_key": key, **held} for at, key in enumerate(action["text"].split("\n"))]
    task.run_parts("keyed", given, max_parallel=action["count"])
    return "ended"


def numbered(do: str, text: str) -> int:
    raise NotImplementedError


def call(task: Task, action: Any) -> str:
    part = App(client, options["group"]).job("obey")(numbered).part(f"{task.task_id}-part", action["text"], "41")
    try:
        return str(current_job().run_part(part) + 1)
    except PartFailed as error:
        if action["count"] == 1:
            return f"caught {error.part}"
        raise


def overrides(task: Task, action: Any) -> str:
    retried, once = add_ruled_jobs(App(client, options["group"])), {"on_worker_loss": "FAIL"}
    retried.using(task_id="own-zero", retries=0, timeout="0s").submit("throw", "down", 1)
    retried.using(task_id="own-once", fields=once).submit("throw", "down", 1)
    retried.using(task_id="own-both", retries=2).using(fields=once).submit("throw", "down", 1)
    retried.using(task_id="own-none").submit("throw", "down", 1)
    failed = task.run_parts("own", [retried.using(retries=0).part("own-part", "throw", "down", 1)]).failed
    return "submitted" if failed == 1 else "the part has not failed"


def edit(task: Task, action: Any) -> str:
    count = action["count"]
    App(client, options["group"]).limits.set_type(action["text"], max_running=count or None, paused=count > 0)
    return "edited"


def period(task: Task, action: Any) -> str:
    assert task.period
    start, until, date = task.period
    return f"{start.timestamp() * 1000:.0f} {until.timestamp() * 1000:.0f} {date}"


def waits(task: Task, action: Any) -> str:
    idle_job = App(client, f"{options['group']}-idle").job("obey")(obey)
    names = [f"{task.task_id}-{number}" for number in range(action["count"])]
    runs = [idle_job.using(task_id=name).submit("return", str(number)) for number, name in enumerate(names)]

    def pause_and_submit(seconds: float) -> None:
        task.sleep(seconds)
        began_at = time.perf_counter()
        client._submit(node_group=f"{options['group']}-idle", type="echo")
        with open(f"{options['effects']}.submits", "a", encoding="utf-8") as submits:
            submits.write(f"{round((time.perf_counter() - began_at) * 1e6)}\n")

    async def count_own_results() -> int:
        results = [asyncio.create_task(run.aresult()) for run in runs]
        await asyncio.sleep(0)
        await asyncio.to_thread(pause_and_submit, 0)
        await asyncio.to_thread(hold, task, pause_and_submit)
        return sum([await result == str(number) for number, result in enumerate(results)])

    return str(asyncio.run(count_own_results()))


def follow(task: Task, action: Any) -> str:
    run = App(client, f"{options['group']}-idle").job("obey")(obey).run(action["text"])
    note("tick", task)
    try:
        if action.get("count") == 2:
            run.cancel()
            return "true"
        if action.get("count") == 1:
            return run.status().instance_id
        return asyncio.run(run.aresult()) if kind == "app" else run.result()
    except LtsError as error:
        return error.reason


def emit(task: Task, action: Any) -> object:
    for number in range(action["count"]):
        task.emit(f"{number} {action['text']}")
    result = hold(task, task.sleep)
    task.emit("last")
    return result


def read(task: Task, action: Any) -> str:
    run_id, after = action["text"].split(" ")
    run = App(client, options["group"]).job("obey")(obey).run(run_id)
    note("tick", task)

    async def collect() -> list[FeedItem]:
        return [item async for item in run.afeed(after)]

    items = asyncio.run(collect()) if after else run.feed()
    return ",".join(item.value or f"{item.kind} {item.state or item.attempt}" for item in items)


def skip(task: Task, action: Any) -> str:
    App(client, options["group"]).run(action["text"]).cancel(skip_handlers=True)
    return "skipped"


actions: dict[str, Callable[[Task, Any], object]] = {
    "return": lambda task, action: action.get("text"),
    "throw": lambda task, action: throw(ValueError(action["text"] * action["count"])),
    "crash": lambda task, action: sys.exit(3),
    "hold": lambda task, action: hold(task, task.sleep),
    "block": lambda task, action: hold(task, time.sleep),
    "fail": lambda task, action: throw(DoNotRetry(action["text"])),
    "later": lambda task, action: throw(RetryLater(0.001)) if task.attempt == 1 else "again",
    "spawn": lambda task, action: subprocess.check_call(["/bin/sh", "-c", action["text"]]),
    "die": lambda task, action: os.kill(os.getpid(), signal.SIGKILL),
    "swallow": swallow,
    "save": save,
    "input": lambda task, action: task.inputs[action["text"]],
    "log": log,
    "burst": burst,
    "parts": parts,
    "period": period,
    "cut": lambda task, action: CUT_TEXT,
    "signals": lambda task, action: ",".join(task.signals[name] for name in action["text"].split("\n")),
    "batches": batches,
    "keyed": keyed,
    "emit": emit,
    "read": read,
    "call": call,
    "overrides": overrides,
    "edit": edit,
    "waits": waits,
    "follow": follow,
    "skip": skip,
}


def run(task: Task) -> object:
    note("start", task)
    result = actions[task.json()["do"]](task, task.json())
    note("done", task)
    return result


def echo(payload: bytes) -> str:
    job: Any = current_job()
    note("start", job)
    note("done", job)
    return payload.hex()


async def obey(do: str, text: str | None = None, count: int = 0) -> str:
    job: Any = current_job()
    note("start", job)
    result: Any = await asyncio.to_thread(actions[do], job, {"text": text, "count": count})
    note("done", job)
    return result or ""


def obey_plainly(do: str, text: str | None = None, count: int = 0) -> str:
    job: Any = current_job()
    note("start", job)
    result: Any = actions[do](job, {"text": text, "count": count})
    note("done", job)
    return result or ""


def add_ruled_jobs(app: App) -> Any:
    """Returns the job `retried`."""
    app.job("once", limit_key="acme", fields={"on_worker_loss": "FAIL"})(obey_plainly)
    app.job("limited", max_running=1, starts_per_second=50)(obey_plainly)
    return app.job("retried", retries=2, retry_delay="1ms", timeout=timedelta(hours=1), fields={"max_lost": 5})(
        obey_plainly
    )


def add_vm_job(app: App) -> None:
    @app.job("vm", durable=True)
    def vm(do: str, text: str) -> str:
        job: Any = current_job()
        job.step("create", lambda key: 9007199254740993)
        if do == "sleep":
            job.sleep("trial", "1h")
        if do == "fail":
            raise DoNotRetry(text)
        note("done", job)
        return text

    @vm.on_cancel
    def clean_up(ended: EndedRun, text: str) -> None:
        job: Any = current_job()
        results = f"{ended.result('create', int)} {ended.result('attach') or 'none'}"
        with open(f"{options['effects']}.{ended.instance_id}", "a", encoding="utf-8") as file:
            file.write(f"{ended.state} {ended.task_id} {text} {results}\n")
        hold(job, job.sleep)
        note("done", job)

    @vm.on_failure(undoes=True)
    async def clean_up_later(ended: EndedRun, text: str) -> None:
        await asyncio.to_thread(clean_up, ended, text)


def counted(count: int) -> str:
    job: Any = current_job()
    note("done", job)
    return "counted"


async def serve(app: App) -> None:
    app.job("obey")(obey)
    app.job("count")(counted)
    add_ruled_jobs(app)
    add_vm_job(app)
    add_steps_job(app, options["effects"], note, is_async=True)
    app.job("echo", raw_payload=True)(echo)
    actions.update(Operator(app, options["effects"], note, is_async=True).actions())
    worker = app.worker(threads=options["slots"], lease=options["lease"] / 1000, grace=options["grace"] / 1000)
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    async with worker:
        await stop.wait()


def submit(group: str, text: str, task_id: str, **fields: Any) -> None:
    if kind == "app":
        App(client, group).job("obey")(obey).using(task_id=task_id, fields=fields).submit("return", text)
    else:
        client._submit(node_group=group, task_id=task_id, **returning(text), **fields)


def submit_names(group: str, names: list[str]) -> Iterator[str]:
    """Yields the lines of the report."""
    submit(group, "ok", "cut", title=CUT_TEXT, ext_params={"name": CUT_TEXT})
    submit(group, "ok", "healthy")
    for field in ("task_id", "limit_key", "request_id"):
        try:
            submit(group, "ok", **{"task_id": "refused", field: CUT_TEXT})
        except LtsError as error:
            yield f"refused {error}"
    try:
        tasks = ("before-cut", CUT_TEXT, "after-cut")
        client._submit_many({"node_group": group, "task_id": task, **returning("ok")} for task in tasks)
    except BatchFailed as error:
        yield "many " + ",".join(result.reason for result in error.results)
    for name in names:
        submit(group, name, name)
        submit(f"{group}-idle", name, name)
    for at, name in enumerate(names):
        request = {"node_group": f"{group}-idle", "task_id": name}
        yield "found " + client.call("AdminService/GetInstance", request)["instance"]["job"]["task_id"]
        if at % 2 == 0:
            client.call("JobService/CancelJob", request)


client = Client(options["address"], access=options.get("access"))
if mode == "submit":
    try:
        client._submit(**json.load(sys.stdin.buffer))
    except LtsError as refusal:
        assert not refusal.is_transient, refusal
        print(f"refused {refusal.reason}: {refusal.message}")
        sys.exit(3)
elif mode == "names":
    with open(f"{options['effects']}.report", "w", encoding="utf-8") as report:
        report.write("\n".join(submit_names(options["group"], json.load(sys.stdin.buffer))))
elif kind == "app":
    asyncio.run(serve(App(client, options["group"])))
else:
    settings: Any = {kind: options["slots"], "lease": options["lease"] / 1000, "grace": options["grace"] / 1000}
    if kind == "threads":
        settings["stop_wait"] = 15
    plain_app = App(client, options["group"])
    add_steps_job(plain_app, options["effects"], note, is_async=False)
    add_ruled_jobs(plain_app)
    add_vm_job(plain_app)
    plain_app.job("echo", raw_payload=True)(echo)
    actions.update(Operator(plain_app, options["effects"], note, is_async=False).actions())
    worker = plain_app.worker(**settings)
    worker._runner("obey")(run)
    worker.run()
