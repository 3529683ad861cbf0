"""The worker: its options, its runners and hooks, and its life cycle."""

import asyncio
import contextlib
import mmap
import os
import signal
import socket
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future
from functools import partial
from typing import Any

from ._client import Client
from ._durations import Duration, seconds_of
from ._exchange import GOODBYE_TIMEOUT, Exchange
from ._forker import Forker
from ._hooks import Hooks
from ._logs import logger
from ._pool import STOP_TIMEOUT, Pool
from ._processes import ProcessSlot, serve_slot
from ._reactor import Lane, Reactor
from ._runners import Runners
from ._session import Session
from ._signals import on_signals
from ._slots import OnMessage, Slot, ThreadSlot
from ._task import Task
from ._threads import off_loop
from ._values import Json

# Pause between two checks of leases, time limits and the shutdown.
_TICK = 0.05


class Worker(Hooks):
    """Runs the jobs of an App in lasting `processes` or `threads`, by default 8 threads, and extends their leases.

    `lease` is the time after which the jobs of a dead worker run again, and `grace` the time that running jobs get at
    a shutdown. A runner that was asked to stop gets `stop_wait`. In a process (default 2), Stopped is then raised in
    it, 2 s before the kill. A thread is abandoned (default 60, or the job's time limit if that is longer).
    A process is replaced after `max_jobs_per_process` attempts.
    With `shards`, all jobs must honour `current_job().shard`.
    With `loop_per_slot`, each thread has its own event loop, so an async runner that blocks delays no other.
    """

    def __init__(
        self,
        client: Client,
        group: str,
        *,
        processes: int | None = None,
        threads: int | None = None,
        lease: Duration = 60.0,
        grace: Duration = 10.0,
        stop_wait: Duration | None = None,
        node_id: str | None = None,
        tags: Sequence[str] = (),
        resources: Mapping[str, object] | None = None,
        shards: bool = False,
        release: str = "",
        loop_per_slot: bool = False,
        max_jobs_per_process: int | None = None,
    ) -> None:
        sizes = [each for each in (processes, threads) if each is not None] or [8]
        if len(sizes) > 1 or sizes[0] < 1 or isinstance(tags, str):
            raise ValueError("give either processes or threads, at least 1, and tags as a list")
        if processes and not hasattr(os, "fork"):
            raise ValueError("this system cannot fork; use threads")
        if max_jobs_per_process is not None and (not processes or max_jobs_per_process < 1):
            raise ValueError("max_jobs_per_process needs processes, and must be at least 1")
        super().__init__()
        self._client = client
        # Django's command may serve several groups. Each has its own slots.
        self._groups = [group]
        self._node_id = node_id
        # The workers of the command's further apps. This one drives them, and they end with it.
        self._peers: list[Worker] = []
        # Tells apart the workers of one process in the same group.
        self._id_suffix = ""
        self._grace = seconds_of(grace)
        self._size, self._forks = sizes[0], processes is not None
        self._loop_per_slot, self._max_jobs = loop_per_slot, max_jobs_per_process
        stop_wait = None if stop_wait is None else seconds_of(stop_wait)
        self._stop_wait = 2.0 if processes and stop_wait is None else stop_wait
        offered = {name: str(amount) for name, amount in (resources or {}).items()}
        self._offer: Json = {"tags": list(tags), "resources": offered, "shards": shards, "release": release}
        self._offer["lease"] = round(seconds_of(lease) * 1000) or 60_000
        self._runners = Runners(self, stop_wait)
        self._after_start: Callable[[], None] = lambda: None
        self._stop_flag: bytearray | mmap.mmap = bytearray(1)
        self._tick_at = 0.0

    def run(self) -> None:
        """Works until stop(), or on the main thread until SIGTERM or SIGINT. Raises LtsError if polls are refused."""
        self._run(lambda: None)

    async def __aenter__(self) -> Worker:
        """Works in the background, with async runners and hooks on the caller's event loop. Handles no signals."""
        self._use_running_loop()
        self._stop_flag[0] = 0
        started: Future[None] = Future()

        def work() -> None:
            try:
                self._run(lambda: started.set_result(None))
            except Exception as error:
                logger.error("the worker of group %s has ended: %r", self._groups[0], error)
                raise

        self._ended = off_loop(work)
        try:
            await asyncio.wait([asyncio.wrap_future(started), self._ended], return_when=asyncio.FIRST_COMPLETED)
        except asyncio.CancelledError:
            self.stop()
            raise
        if self._ended.done():
            await self._ended
        return self

    async def __aexit__(self, *failure: object) -> None:
        """Shuts down like stop(), and waits for that."""
        self.stop()
        await self._ended

    def _run(self, on_started: Callable[[], None]) -> None:
        workers = [self, *self._peers]
        node_id = self._id()
        with contextlib.ExitStack() as opened:
            # The reactor starts threads, so all forks come first.
            openers = [each._open(opened) for each in workers]
            reactor = opened.enter_context(contextlib.closing(Reactor()))
            on_started()
            for each in workers:
                each._after_start()
            sessions = [session for open_sessions in openers for session in open_sessions(reactor)]
            # SIGTERM comes twice if a service manager signals all processes, and a wrapper forwards it too.
            opened.enter_context(on_signals(self.stop, signal.SIGTERM))
            with on_signals(self.stop, signal.SIGINT):
                for each in workers:
                    each._log_start()
                while not (self._stop_flag[0] or any(each.refusal for each in sessions)):
                    self._turn(reactor, sessions)
            # From here on, SIGINT has its former effect.
            self._shut_down(node_id, reactor, sessions)
        for session in sessions:
            if session.refusal:
                raise session.refusal

    def _shut_down(self, node_id: str, reactor: Reactor, sessions: list[Session]) -> None:
        running = sum(len(each.pool.running) for each in sessions)
        logger.info("worker %s stops; %d running jobs get %g s", node_id, running, self._grace)
        grace_until = time.monotonic() + self._grace
        for session in sessions:
            session.pool.is_closing = True
            session.pool.grace_until = grace_until
            session.say_goodbye(is_gone=False)
        while time.monotonic() < grace_until + 2 * STOP_TIMEOUT:
            if all(each.is_idle and not each.pool.slots for each in sessions):
                break
            self._turn(reactor, sessions)
        for session in sessions:
            for attempt in session.pool.ended:
                logger.error("the result of run %s is lost, so it may run again", attempt.instance_id)
            session.say_goodbye(is_gone=True)
        goodbye_until = time.monotonic() + GOODBYE_TIMEOUT
        while any(each.is_saying_goodbye for each in sessions) and time.monotonic() < goodbye_until:
            reactor.turn(_TICK)

    def stop(self) -> None:
        """Takes no more jobs, and asks runners to stop after the grace time. Any thread or runner may call it."""
        self._stop_flag[0] = 1

    def _runner[Function: Callable[[Task], Any]](self, job_type: str = "default") -> Callable[[Function], Function]:
        """Registers a function that gets the attempt itself. It returns the result: None, text or a JSON value."""
        def register(run: Function) -> Function:
            self._runners.by_type[job_type] = run
            return run

        return register

    def _use_running_loop(self) -> None:
        if self._forks or self._loop_per_slot:
            raise ValueError("a worker on the application's loop cannot have processes or loop_per_slot")
        self._runners.loop = asyncio.get_running_loop()

    def _id(self) -> str:
        return self._node_id or f"{socket.gethostname()[:100]}-{os.getpid()}{self._id_suffix}"

    def _log_start(self) -> None:
        slots = f"{self._size} {'processes' if self._forks else 'threads'}"
        for group in self._groups:
            logger.info("worker %s of group %s runs %s in %s", self._id(), group, list(self._runners.by_type), slots)

    def _open(self, opened: contextlib.ExitStack) -> Callable[[Reactor], list[Session]]:
        """Forks, or calls the start hooks. Returns a function that opens the session of each group."""
        nodes = [{"node_group": group, "node_id": self._id()} for group in self._groups]
        offer: Json = {**self._offer, "types": list(self._runners.by_type)}
        offer["type_rules"] = dict(self._runners.type_rules)
        if self._runners.durable_types:
            offer["journal_chunks"] = True
        task_of = partial(Task, self._client, nodes[0])
        if self._forks:
            # Shared memory, so that stop() also works in a runner's process.
            former, self._stop_flag = self._stop_flag, mmap.mmap(-1, 1)
            if former[0]:
                self.stop()
            forker = opened.enter_context(contextlib.closing(Forker(partial(serve_slot, self._runners, task_of))))
        else:
            self._runners.start()
            opened.callback(self._runners.stop)

        def open_sessions(reactor: Reactor) -> list[Session]:
            new_slot: Callable[[OnMessage], Slot]
            if self._forks:
                new_slot = partial(ProcessSlot, forker, Lane(reactor), reactor)
            else:
                new_slot = partial(ThreadSlot, self._runners, task_of, reactor, self._loop_per_slot)
            new_pool = partial(Pool, self._size, new_slot, self._stop_wait, self._max_jobs)
            return [Session(reactor, Exchange(self._client, node), new_pool(), offer) for node in nodes]

        return open_sessions

    def _turn(self, reactor: Reactor, sessions: list[Session]) -> None:
        now = time.monotonic()
        for session in sessions:
            session.end_and_take(now)
        if now >= self._tick_at:
            self._tick_at = now + _TICK
            for session in sessions:
                session.pool.supervise(now)
                session.extend(now)
                session.send_spares(now)
        wake_at = min((at for each in sessions for at in each.wake_times() if at > now), default=self._tick_at)
        reactor.turn(wake_at - now)
