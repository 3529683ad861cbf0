"""The worker command: python -m light_task_scheduler MODULE:NAME."""

import importlib
from argparse import ArgumentParser

from . import App, LtsError, Worker
from ._app.command import add_worker_flags, apply_by_flags, owner_flags_error, run_with_logs, worker_options


def main() -> None:
    parser = ArgumentParser("python -m light_task_scheduler", description="Runs jobs until SIGTERM or SIGINT.")
    parser.add_argument("target", metavar="MODULE:NAME", help="an App, or a Worker with its own options")
    add_worker_flags(parser)
    flags = parser.parse_args()
    if problem := owner_flags_error(vars(flags)):
        parser.error(problem)
    module, _, name = flags.target.partition(":")
    target, options = getattr(importlib.import_module(module), name or "app", None), worker_options(vars(flags))
    if isinstance(target, App):
        try:
            worker = target.worker(**options)
            apply_by_flags(target, vars(flags))
        except (ValueError, LtsError) as error:
            raise SystemExit(error) from None
        run_with_logs(worker)
    elif isinstance(target, Worker) and not options and flags.owner is None:
        run_with_logs(target)
    else:
        parser.error(f"{flags.target} must be an App, or a Worker without further flags; an App takes hooks too")


if __name__ == "__main__":
    main()
