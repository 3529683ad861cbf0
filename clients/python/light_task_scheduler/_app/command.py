"""The parts that the worker commands share."""

from __future__ import annotations

import logging
from argparse import ArgumentParser

from .._errors import LtsError
from .._logs import TaskLogHandler
from .._values import Json
from .._worker import Worker

_FLAGS: dict[str, Json] = {
    "processes": dict(type=int, help="number of processes that run jobs"),
    "threads": dict(type=int, help="number of threads, in place of processes (default 8)"),
    "max_jobs_per_process": dict(type=int, help="attempts after which a process is replaced"),
    "grace": dict(type=float, help="seconds that running jobs get at a shutdown (default 10)"),
    "lease": dict(type=float, help="seconds after which the jobs of a dead worker run again (default 60)"),
    "shards": dict(action="store_const", const=True, help="take shards; all jobs must honour theirs"),
}


def add_worker_flags(parser: ArgumentParser) -> None:
    for name, settings in _FLAGS.items():
        parser.add_argument(f"--{name.replace('_', '-')}", **settings)


def worker_options(flags: Json) -> Json:
    return {name: flags[name] for name in _FLAGS if flags[name] is not None}


def run_with_logs(worker: Worker) -> None:
    """Runs a worker whose jobs' records also reach the logs of their runs."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    if not any(isinstance(each, TaskLogHandler) for each in logging.root.handlers):
        logging.root.addHandler(TaskLogHandler())
    try:
        worker.run()
    except LtsError as error:
        raise SystemExit(error) from None
