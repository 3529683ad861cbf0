"""The worker command: python -m light_task_scheduler MODULE:NAME..."""

import importlib
from argparse import ArgumentParser

from . import App, LtsError, Worker
from ._app.command import (
    add_worker_flags, apply_by_flags, joint_worker, owner_flags_error, run_with_logs, worker_options,
)


def _target_of(text: str) -> object:
    module, _, name = text.partition(":")
    return getattr(importlib.import_module(module), name or "app", None)


def main() -> None:
    parser = ArgumentParser("python -m light_task_scheduler", description="Runs jobs until SIGTERM or SIGINT.")
    about = "one or more Apps, each with its own slots, or one Worker with its own options"
    parser.add_argument("targets", metavar="MODULE:NAME", nargs="+", help=about)
    add_worker_flags(parser)
    flags = parser.parse_intermixed_args()
    if problem := owner_flags_error(vars(flags)):
        parser.error(problem)
    targets, options = [_target_of(each) for each in flags.targets], worker_options(vars(flags))
    if isinstance(targets[0], Worker) and len(targets) == 1 and not options and flags.owner is None:
        run_with_logs(targets[0])
        return
    for name, target in zip(flags.targets, targets):
        if not isinstance(target, App):
            parser.error(f"{name} must be an App, or a single Worker without flags; an App takes hooks too")
    apps = list(dict.fromkeys(each for each in targets if isinstance(each, App)))
    try:
        worker = joint_worker(apps, options)
        apply_by_flags(apps, vars(flags))
    except (ValueError, LtsError) as error:
        raise SystemExit(error) from None
    run_with_logs(worker)


if __name__ == "__main__":
    main()
