"""The job type `steps` of the Python test program, plain and async. step-script.ts specifies it."""

import asyncio
import json
import os
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from light_task_scheduler import (
    App, Client, DoNotRetry, EndedParts, Part, Received, StepFailed, StepOptions, current_job,
)


class Script:
    """What both forms of an attempt have in common."""

    kept: EndedParts

    def __init__(self, effects: str) -> None:
        self.run, self.effects = current_job(), effects
        self.tries = Path(f"{effects}.steps")

    def deployed(self, script: list[Any]) -> Any:
        file = Path(f"{self.effects}.{self.run.task_id}.script")
        return json.loads(file.read_bytes())["script"] if file.exists() else script

    def begin_try(self, step: Any, key: str) -> None:
        with self.tries.open("a", encoding="utf-8") as file:
            file.write(f"{self.run.task_id}\t{step['name']}\t{key}\n")

    def is_held(self, step: Any) -> bool:
        return bool(step.get("holds")) and not os.path.exists(f"{self.effects}.{self.run.task_id}")

    def end_try(self, step: Any) -> object:
        if step.get("refuses"):
            raise DoNotRetry("never")
        line_start = f"{self.run.task_id}\t{step['name']}\t".encode()
        if step.get("fails") and self.tries.read_bytes().count(line_start) <= step["fails"]:
            raise ValueError("boom")
        return int(step["number"]) if "number" in step else "x" * step.get("size", 0) or step.get("text", "")

    def log_or_throw(self, operation: Any) -> list[str]:
        if operation["op"] == "throw":
            raise ValueError("outside")
        if operation["op"] == "failed":
            return [f"{self.kept.failed} failed"]
        (self.run.emit if operation["op"] == "emit" else self.run.log)(operation["text"])
        return []


def options_of(step: Any) -> StepOptions:
    return {"retries": step.get("retries", 0), "timeout": f"{step.get('timeout', 0)}ms", "undoes": "undoes" in step}


def parts_of(batch: Any) -> list[Part[str]]:
    parts = batch["parts"].items()
    return [Part({"name": name, "type": "obey", "payload_json": action}, str) for name, action in parts]


def part_of(op: Any, group: str) -> Part[str]:
    def obey(do: str, text: str) -> str:
        raise NotImplementedError

    return App(Client(), group).job("obey")(obey).part(op["name"], op["text"], "41")


def step_output(step: Any, result: Any) -> list[str]:
    return [str(len(result) if "size" in step else result)]


def wait_output(got: Received | None) -> list[str]:
    return [f"{got.name}={got.value}" if got else "timeout"]


def batch_output(ended: EndedParts) -> list[str]:
    if ended.failed:
        raise ValueError("a part has failed")
    return ["+".join(sorted(f"{part.name}={part.result}" for part in ended.results()))]


def caught(error: Exception) -> str:
    return f"caught {error.code}" if isinstance(error, StepFailed) and error.code else "caught"


class PlainScript(Script):
    def perform_all(self, operations: list[Any]) -> list[str]:
        return [output for each in operations for output in self.perform(each)]

    def perform(self, op: Any) -> list[str]:
        run, kind = self.run, op["op"]
        if kind == "step":
            return step_output(op, run.step(op["name"], lambda key: self.work(op, key), **options_of(op)))
        if kind == "sleep":
            run.sleep(op["name"], op["ms"] / 1000)
            return []
        if kind in ("signal", "message"):
            wait = run.wait_for if kind == "signal" else run.receive
            return wait_output(wait(op["name"], op["names"], op["ms"] / 1000))
        if kind == "part":
            return [run.run_part(part_of(op, run.group))]
        if kind == "parts":
            return batch_output(run.run_parts(op["name"], parts_of(op)))
        if kind == "unread":
            self.kept = run.run_parts(op["name"], parts_of(op))
            return []
        if kind == "parallel":
            with ThreadPoolExecutor(len(op["ops"])) as pool:
                return sum(pool.map(self.perform, op["ops"]), [])
        if kind != "try":
            return self.log_or_throw(op)
        try:
            return self.perform_all(op["ops"])
        except Exception as error:
            outputs = self.perform_all(op["handler"])
            if op.get("rethrows"):
                raise
            return [caught(error), *outputs]

    def work(self, step: Any, key: str) -> object:
        self.begin_try(step, key)
        while self.is_held(step):
            self.run.sleep(0.05)
        self.perform_all(step.get("ops", []))
        return self.end_try(step)


class AsyncScript(Script):
    async def perform_all(self, operations: list[Any]) -> list[str]:
        return [output for each in operations for output in await self.perform(each)]

    async def perform(self, op: Any) -> list[str]:
        run, kind = self.run, op["op"]
        if kind == "step":
            return step_output(op, await run.astep(op["name"], lambda key: self.work(op, key), **options_of(op)))
        if kind == "sleep":
            await run.asleep(op["name"], op["ms"] / 1000)
            return []
        if kind in ("signal", "message"):
            wait = run.await_for if kind == "signal" else run.areceive
            return wait_output(await wait(op["name"], op["names"], op["ms"] / 1000))
        if kind == "emit":
            await run.aemit(op["text"])
            return []
        if kind == "part":
            return [await run.arun_part(part_of(op, run.group))]
        if kind == "parts":
            return batch_output(await run.arun_parts(op["name"], parts_of(op)))
        if kind == "unread":
            self.kept = await run.arun_parts(op["name"], parts_of(op))
            return []
        if kind == "parallel":
            return sum(await asyncio.gather(*map(self.perform, op["ops"])), [])
        if kind != "try":
            return self.log_or_throw(op)
        try:
            return await self.perform_all(op["ops"])
        except Exception as error:
            outputs = await self.perform_all(op["handler"])
            if op.get("rethrows"):
                raise
            return [caught(error), *outputs]

    async def work(self, step: Any, key: str) -> object:
        self.begin_try(step, key)
        while self.is_held(step):
            await asyncio.sleep(0.05)
        await self.perform_all(step.get("ops", []))
        return self.end_try(step)


def add_steps_job(app: App, effects: str, note: Callable[[str, Any], None], *, is_async: bool) -> None:
    def finish(outputs: list[str]) -> str:
        note("done", current_job())
        return ",".join(filter(None, outputs))

    def plain_job(script: list[Any]) -> str:
        note("start", current_job())
        attempt = PlainScript(effects)
        return finish(attempt.perform_all(attempt.deployed(script)))

    async def async_job(script: list[Any]) -> str:
        note("start", current_job())
        attempt = AsyncScript(effects)
        return finish(await attempt.perform_all(attempt.deployed(script)))

    job: Any = async_job if is_async else plain_job
    app.job("steps", durable=True, step_options={"retry_delay": "1ms"})(job)
