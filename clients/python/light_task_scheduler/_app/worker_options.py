"""The options of a worker."""

from collections.abc import Mapping, Sequence
from typing import TypedDict

from .._durations import Duration


class WorkerOptions(TypedDict, total=False):
    """The options of `App.worker`. Worker describes their defaults."""

    #: Number of jobs that run at once, in threads or in forked processes. Give one of the two.
    threads: int
    processes: int
    #: Attempts after which a process is replaced.
    max_jobs_per_process: int
    #: Gives each thread its own event loop.
    loop_per_slot: bool
    #: Time after which the jobs of a dead worker run again.
    lease: Duration
    #: Time that running jobs get at a shutdown.
    grace: Duration
    #: Time that a job gets after it was asked to stop.
    stop_wait: Duration
    #: Takes shards and broadcasts. All jobs must then honour `current_job().shard`.
    shards: bool
    node_id: str
    #: What the worker offers to jobs that ask for it, such as ["gpu"] and {"memory": "8GiB"}.
    tags: Sequence[str]
    resources: Mapping[str, str | float]
    #: Version of the application, for the list of nodes.
    release: str
