"""Slots that are lasting processes. Both sides send lines of JSON, each with a kind and a value."""

import contextlib
import json
import os
import queue
import selectors
import signal
import socket
import threading
from collections.abc import Callable

from ._errors import Stopped
from ._forker import Forker, flush_files, flush_output
from ._reactor import Lane, Reactor
from ._runners import Runners
from ._slots import OnMessage
from ._task import Task
from ._values import Json, encode


def serve_slot(runners: Runners, task_of: Callable[[Json], Task], channel: socket.socket) -> None:
    """The main function of a slot's process. Runners get its main thread, so they can use signals."""
    tasks: queue.SimpleQueue[Task | None] = queue.SimpleQueue()
    lock, pid = threading.RLock(), os.getpid()
    begun: Task | None = None
    channel.settimeout(None)
    # The worker learns of this process's death by the end of the channel, so no other process may keep that open.
    channel.set_inheritable(False)
    os.register_at_fork(after_in_child=lambda: os.close(channel.detach()) if channel.fileno() >= 0 else None)

    def emit(kind: str, value: object) -> None:
        if os.getpid() != pid:
            return
        if kind == "end":
            flush_output()
            # The worker kills this process after such an end.
            if begun and begun._link.stop_reason:
                flush_files()
        with lock:
            channel.sendall(b"\n%b\n" % encode([kind, value]))

    def raise_stopped(*_: object) -> None:
        if begun and begun._link.stop_reason and begun._link.is_in_runner:
            begun._link.note_stop_seen()
            raise Stopped()

    def listen(main_thread: int) -> None:
        task = None
        try:
            for kind, value in map(json.loads, channel.makefile("rb")):
                if kind == "interrupt":
                    signal.pthread_kill(main_thread, signal.SIGURG)
                elif kind != "stop":
                    task = task_of(value) if kind == "begin" else None
                    tasks.put(task)
                elif task:
                    task._link.ask_to_stop(value)
        finally:
            os.killpg(pid, signal.SIGKILL)

    # Applications use SIGALRM and SIGUSR1 themselves.
    signal.signal(signal.SIGURG, raise_stopped)
    threading.Thread(target=listen, args=(threading.get_ident(),), name="lts-listener", daemon=True).start()
    runners.start()
    emit("ready", None)
    while os.getpid() == pid and (begun := tasks.get()):
        runners.perform(begun, emit)
    runners.stop()
    flush_files()


class ProcessSlot:
    """The worker's end of such a process. It never blocks, whatever the runner does."""

    can_kill = True

    def __init__(self, forker: Forker, lane: Lane, reactor: Reactor, tell: OnMessage) -> None:
        self._forker, self._lane, self._selector, self._tell = forker, lane, reactor.selector, tell
        self._channel, other = socket.socketpair()
        self._channel.setblocking(False)
        self._received = self._unsent = b""
        self._pid = 0
        self._is_stopped = self._is_interrupted = self._is_killed = False
        self._last_end: Json | None = None
        self._selector.register(self._channel, selectors.EVENT_READ, self._on_ready)
        lane.start(lambda: self._fork(other), self._require_forker)

    def begin(self, task: Json) -> None:
        self._send("begin", task)

    def ask_to_stop(self, reason: str) -> None:
        self._is_stopped = True
        self._send("stop", reason)

    def interrupt(self) -> None:
        if not self._is_interrupted:
            self._is_interrupted = True
            self._send("interrupt", None)

    def retire(self) -> None:
        self._send("retire", None)

    def kill(self) -> None:
        if not self._is_killed:
            self._is_killed = True
            self._selector.unregister(self._channel)
            self._lane.start(lambda: self._forker.kill(self._pid), self._on_killed)

    def _fork(self, other: socket.socket) -> None:
        self._pid = self._forker.fork(other)

    def _require_forker(self, result: object) -> None:
        if isinstance(result, Exception):
            raise RuntimeError("the process that forks the runners has ended") from result

    def _on_killed(self, cause: object) -> None:
        with self._channel:
            self._require_forker(cause)
            # The runner may have finished just before the kill.
            while self._receive():
                pass
        if self._last_end:
            self._tell(self, "end", self._last_end)
        self._tell(self, "gone", cause)

    def _send(self, kind: str, value: object) -> None:
        self._unsent += encode([kind, value]) + b"\n"
        self._flush()

    def _flush(self) -> None:
        if self._is_killed or not self._unsent:
            return
        with contextlib.suppress(OSError):
            self._unsent = self._unsent[self._channel.send(self._unsent):]
        events = selectors.EVENT_READ | (selectors.EVENT_WRITE if self._unsent else 0)
        self._selector.modify(self._channel, events, self._on_ready)

    def _on_ready(self) -> None:
        self._flush()
        self._receive()

    def _receive(self) -> bool:
        try:
            data = self._channel.recv(65_536)
        except BlockingIOError:
            return False
        except OSError:
            data = b""
        *lines, self._received = (self._received + data).split(b"\n")
        for line in filter(None, lines):
            try:
                kind, value = json.loads(line)
            except ValueError:
                # A signal handler of the runner has raised in the middle of this line.
                continue
            # Programs that a stopped runner has started must be dead before its job goes back.
            if kind == "end" and self._is_stopped:
                self._last_end = value
            else:
                self._tell(self, kind, value)
        if not data or self._last_end:
            self.kill()
        return bool(data)
