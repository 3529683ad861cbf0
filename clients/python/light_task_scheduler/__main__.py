"""The worker command: python -m light_task_scheduler MODULE:NAME."""

from __future__ import annotations

import importlib
from argparse import ArgumentParser

from . import App, LtsError, Worker
from ._app.command import add_worker_flags, run_with_logs, set_up_logs, worker_options


def main() -> None:
    parser = ArgumentParser("python -m light_task_scheduler", description="Runs jobs until SIGTERM or SIGINT.")
    parser.add_argument("target", metavar="MODULE:NAME", help="an App, or a Worker with its own options")
    add_worker_flags(parser)
    parser.add_argument("--owner", help="first apply the declared schedules under this name")
    parser.add_argument("--revision", type=int, help="number of the deployment, for --owner")
    flags = parser.parse_args()
    if (flags.owner is None) != (flags.revision is None):
        parser.error("give --owner and --revision together")
    module, _, name = flags.target.partition(":")
    target, options = getattr(importlib.import_module(module), name or "app", None), worker_options(vars(flags))
    if isinstance(target, App):
        try:
            worker = target.worker(**options)
            if flags.owner is not None:
                set_up_logs()
                target.apply(flags.owner, flags.revision)
        except (ValueError, LtsError) as error:
            raise SystemExit(error) from None
        run_with_logs(worker)
    elif isinstance(target, Worker) and not options and flags.owner is None:
        run_with_logs(target)
    else:
        parser.error(f"{flags.target} must be an App, or a Worker without further flags; an App takes hooks too")


if __name__ == "__main__":
    main()
