"""The typed jobs of app.test.ts. Strict mypy checks this file, and fails for an ignored error that does not occur."""

# Tests that jobs work in a module whose annotations are texts.
from __future__ import annotations

import asyncio
import logging
import os
import time
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import assert_type

from light_task_scheduler import App, CancelOutcome, Client, Stopped, current_job

app = App(Client(os.environ["URL"], timeout=200), os.environ["GROUP"])


@app.job("copy", retries=3)
def copy(lines: list[Line], note: str = "") -> list[Line]:
    logging.info("copies %d lines", len(lines))
    return lines


@dataclass
class Line:
    total: Decimal
    at: datetime


@app.job("double")
async def double(number: int) -> int:
    return 2 * number


@app.job("pid")
def pid() -> int:
    return os.getpid()


@app.job("cancels")
def cancels(catches: bool) -> str:
    app.run(current_job().instance_id).cancel()
    try:
        while True:
            current_job().check_stop()
            time.sleep(0.05)
    except Stopped:
        if not catches:
            raise
    current_job().mark_done()
    return "finished"


@app.job("acancels")
async def acancels() -> str:
    try:
        await app.client.acall("JobService/CancelJob", {"instance_id": current_job().instance_id})
        await asyncio.sleep(600)
    except asyncio.CancelledError:
        pass
    return "finished"


async def uses() -> int:
    double.submit("7")  # type: ignore[arg-type]
    double.using(retrys=3)  # type: ignore[call-arg]
    app.worker(thread=2)  # type: ignore[call-arg]
    app.worker(threads="2")  # type: ignore[arg-type]
    double.step("7")  # type: ignore[call-overload]
    double.cancel_all(states=["FAILD"])  # type: ignore[list-item]
    assert_type(current_job().step("read", lambda key: None, returns=Line | None), Line | None)
    assert_type(next(double.list(states=["FAILED"])).run.retry().result(), int)
    assert_type(double.submit(7).cancel(), CancelOutcome)
    assert_type(app.apply("shop", 1).superseded, bool)
    return double.submit(7).result() + await double(7) + await (await pid.asubmit()).aresult()
