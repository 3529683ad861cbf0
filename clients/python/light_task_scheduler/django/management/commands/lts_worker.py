"""The worker command for django.tasks."""

from __future__ import annotations

from argparse import ArgumentParser
from collections.abc import Iterator
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.db import close_old_connections, reset_queries
from django.tasks import task_backends
from django.utils.module_loading import autodiscover_modules

from .... import App, Task
from ...._app.command import add_worker_flags, run_with_logs, worker_options
from ...backend import Backend, known_tasks


def _like_a_request(task: Task) -> Iterator[None]:
    reset_queries()
    close_old_connections()
    try:
        yield
    finally:
        close_old_connections()


def _queues_of(flag: str | list[str]) -> list[str]:
    """`call_command` may pass one text in place of the list."""
    names = flag if isinstance(flag, str) else ",".join(flag)
    return list(dict.fromkeys(name.strip() for name in names.split(",")))


class Command(BaseCommand):
    help = "Runs the tasks of its queues until SIGTERM or SIGINT."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("--queue", action="append", help="names of queues, with commas; may be repeated")
        parser.add_argument("--backend", default="default", help="alias in the setting TASKS")
        add_worker_flags(parser)

    def handle(self, **flags: Any) -> None:
        backend = task_backends[flags["backend"]]
        queues = _queues_of(flags["queue"] or "default")
        for queue in queues:
            if not isinstance(backend, Backend) or backend.queues and queue not in backend.queues:
                raise CommandError(f"TASKS[{backend.alias!r}] is no backend of LTS with the queue {queue!r}")
        autodiscover_modules("tasks")
        if not known_tasks:
            raise CommandError("no task was found; define or import them in tasks.py of an installed app")
        worker = App(backend.client, queues[0]).worker(**worker_options(flags))
        worker._groups = queues
        worker.around(_like_a_request)
        for path in known_tasks:
            worker.runner(path)(backend.perform)
        run_with_logs(worker)
