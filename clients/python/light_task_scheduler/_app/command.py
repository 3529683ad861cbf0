"""The parts that the worker commands share."""

import logging
from argparse import ArgumentParser, BooleanOptionalAction
from collections.abc import Sequence
from typing import cast

from .._durations import seconds_of
from .._errors import LtsError
from .._logs import TaskLogHandler
from .._values import Json
from .._worker import Worker
from .app import App
from .schedules import apply_schedules
from .worker_options import WorkerOptions


def duration(text: str) -> float:
    """Reads a flag such as 30s, or a number of seconds. The error of argparse shows the name of this function."""
    try:
        return float(text)
    except ValueError:
        return seconds_of(text)


_FLAGS: dict[str, Json] = {
    "processes": dict(type=int, help="number of processes that run jobs"),
    "threads": dict(type=int, help="number of threads, in place of processes (default 8)"),
    "max_jobs_per_process": dict(type=int, help="attempts after which a process is replaced"),
    "grace": dict(type=duration, help="time that running jobs get at a shutdown (default 10s)"),
    "lease": dict(type=duration, help="time after which the jobs of a dead worker run again (default 60s)"),
    "shards": dict(action="store_const", const=True, help="take shards; all jobs must honour theirs"),
}


def add_worker_flags(parser: ArgumentParser) -> None:
    for name, settings in _FLAGS.items():
        parser.add_argument(f"--{name.replace('_', '-')}", **settings)
    parser.add_argument("--owner", help="first apply the declared schedules under this name")
    parser.add_argument("--revision", type=int, help="number of the deployment, for --owner")
    parser.add_argument("--keep-edits", action=BooleanOptionalAction, help="keep the edits of operators (the default)")


def owner_flags_error(flags: Json) -> str:
    if (flags["owner"] is None) != (flags["revision"] is None):
        return "give --owner and --revision together"
    if flags["keep_edits"] is not None and flags["owner"] is None:
        return f"--{'' if flags['keep_edits'] else 'no-'}keep-edits needs --owner"
    return ""


def apply_by_flags(apps: Sequence[App], flags: Json) -> None:
    """Applies the schedules of all apps in one call, since a call deletes the other schedules of its owner."""
    if flags["owner"] is None:
        return
    client = apps[0].client
    if any((app.client._consoles._urls, app.client._namespace) != (client._consoles._urls, client._namespace)
           for app in apps):
        raise ValueError("--owner needs apps with the same address and namespace; call app.apply for each instead")
    set_up_logs()
    schedules = [schedule for app in apps for schedule in app._schedules]
    apply_schedules(client, flags["owner"], flags["revision"], schedules, flags["keep_edits"] is not False)
    for app in apps:
        app._has_applied = True


def worker_options(flags: Json) -> WorkerOptions:
    return cast(WorkerOptions, {name: flags[name] for name in _FLAGS if flags[name] is not None})


def joint_worker(apps: Sequence[App], options: WorkerOptions) -> Worker:
    """Returns a worker that serves all apps, each with its own slots and hooks."""
    worker, *peers = [app.worker(**options) for app in apps]
    for number, peer in enumerate(peers, 2):
        peer._id_suffix = f"-{number}"
    worker._peers = peers
    return worker


def set_up_logs() -> None:
    """Prints records, and sends those of jobs to the logs of their runs too."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    if not any(isinstance(each, TaskLogHandler) for each in logging.root.handlers):
        logging.root.addHandler(TaskLogHandler())


def run_with_logs(worker: Worker) -> None:
    set_up_logs()
    try:
        worker.run()
    except LtsError as error:
        raise SystemExit(error) from None
