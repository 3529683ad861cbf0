"""The worker command for django.tasks."""

from argparse import ArgumentParser
from typing import Any

from django.core.management.base import BaseCommand, CommandError

from .... import LtsError
from ...._app.command import add_worker_flags, apply_by_flags, owner_flags_error, run_with_logs, worker_options
from ...worker import build_worker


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
        if problem := owner_flags_error(flags):
            raise CommandError(problem)
        app, worker = build_worker(flags["backend"], _queues_of(flags["queue"] or "default"), **worker_options(flags))
        try:
            apply_by_flags([app], flags)
        except (ValueError, LtsError) as error:
            raise CommandError(error) from None
        run_with_logs(worker)
