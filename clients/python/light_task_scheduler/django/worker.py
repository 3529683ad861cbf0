"""Builds the worker for the tasks of a backend, for the command and for tests."""

from collections.abc import Iterator, Sequence
from typing import Unpack

from django.core.management.base import CommandError
from django.db import close_old_connections, reset_queries
from django.tasks import task_backends
from django.utils.module_loading import autodiscover_modules

from .. import App, JobContext, Worker, WorkerOptions
from .backend import Backend, known_tasks


def _like_a_request(job: JobContext) -> Iterator[None]:
    reset_queries()
    close_old_connections()
    try:
        yield
    finally:
        close_old_connections()


def build_worker(alias: str, queues: Sequence[str], **options: Unpack[WorkerOptions]) -> tuple[App, Worker]:
    """Returns an App with the schedules of all tasks of the backend, and a worker for these queues."""
    backend = task_backends[alias]
    for queue in queues:
        if not isinstance(backend, Backend) or backend.queues and queue not in backend.queues:
            raise CommandError(f"TASKS[{backend.alias!r}] is no backend of LTS with the queue {queue!r}")
    autodiscover_modules("tasks")
    if not known_tasks:
        raise CommandError("no task was found; define or import them in tasks.py of an installed app")
    app = App(backend.client, queues[0])
    app._schedules.extend(backend.declared_schedules())
    worker = app.worker(**options)
    worker._groups = list(queues)
    worker.around(_like_a_request)
    for path in known_tasks:
        worker._runner(path)(backend.perform)
        worker._runners.type_rules[path] = backend.declared_rules(path)
    return app, worker
