"""The process that forks and kills the processes of the slots.

It is forked before the worker starts any thread, so no child inherits a held lock. It runs no job, so it can always
kill the children when the worker dies. Each child leads a process group, which has the programs that it starts.
"""

import contextlib
import gc
import io
import os
import signal
import socket
import stat
import struct
import sys
import warnings
from collections.abc import Callable

from ._connections import close_django_connections, cut_inherited_connections, warn_of_fork_losses
from ._logs import logger
from ._signals import on_signals

# A request is 0 with a socket to fork, or a process id to kill. The answer is the process id, or the exit code.
_NUMBER = struct.Struct("i")


def flush_output() -> None:
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(Exception):
            stream.flush()


def flush_files() -> None:
    """Writes out the buffers of open files, which a fork would copy, and os._exit or a kill would lose."""
    for each in gc.get_objects():
        if issubclass(type(each), (io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom)):
            with contextlib.suppress(OSError, ValueError):
                # A pipe or socket could block.
                if stat.S_ISREG(os.fstat(each.fileno()).st_mode):
                    each.flush()


def _fork(main: Callable[[], None], unneeded: socket.socket) -> int:
    flush_output()
    if pid := os.fork():
        return pid
    code = 1
    try:
        os.setsid()
        unneeded.close()
        # Service managers signal all processes, but only the worker decides when these end.
        with on_signals(lambda: None, signal.SIGTERM, signal.SIGINT):
            main()
        code = 0
    except BaseException:
        logger.exception("a process of the worker has failed")
    finally:
        flush_output()
        os._exit(code)


def _kill_group(pid: int) -> None:
    # A new child has no group yet.
    for target in (pid, -pid):
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.kill(target, signal.SIGKILL)


def _serve_forks(control: socket.socket, child_main: Callable[[socket.socket], None]) -> None:
    # A child is reaped only after its group was killed, so that its id cannot be given again before.
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    cut_inherited_connections()
    children: set[int] = set()
    try:
        while True:
            request, descriptors, _, _ = socket.recv_fds(control, _NUMBER.size, 1)
            if not request:
                return
            if pid := _NUMBER.unpack(request)[0]:
                _kill_group(pid)
                children.remove(pid)
                control.sendall(_NUMBER.pack(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])))
                continue
            with socket.socket(fileno=descriptors[0]) as channel, contextlib.suppress(OSError):
                pid = _fork(lambda: child_main(channel), control)
                children.add(pid)
            control.sendall(_NUMBER.pack(pid))
    finally:
        for pid in children:
            _kill_group(pid)
        for pid in children:
            os.waitpid(pid, 0)


class Forker:
    """The worker's end of that process. Its calls block, and must come from one thread."""

    def __init__(self, child_main: Callable[[socket.socket], None]) -> None:
        close_django_connections()
        warn_of_fork_losses()
        # Python warns of other threads too. If warnings are errors, it raises that one after it has forked.
        warnings.filterwarnings("ignore", r".* is multi-threaded, use of fork\(\)", DeprecationWarning, __name__)
        flush_files()
        self._control, other = socket.socketpair()
        # The application may have set a default timeout for sockets.
        for each in (self._control, other):
            each.settimeout(None)
        with other:
            self._pid = _fork(lambda: _serve_forks(other, child_main), self._control)

    def fork(self, channel: socket.socket) -> int:
        """Returns the id of a new process that serves the channel, or 0 if the system refuses one."""
        with channel:
            socket.send_fds(self._control, [_NUMBER.pack(0)], [channel.fileno()])
            return self._answer()

    def kill(self, pid: int) -> str:
        """Kills a process with its group, and says how it has ended."""
        if pid == 0:
            return "the system has refused a new process"
        self._control.sendall(_NUMBER.pack(pid))
        code = self._answer()
        cause = next((each.name for each in signal.Signals if each == -code), f"exit code {code}")
        return f"the runner's process has ended with {cause}"

    def close(self) -> None:
        with self._control, contextlib.suppress(OSError):
            self._control.shutdown(socket.SHUT_WR)
            os.waitpid(self._pid, 0)

    def _answer(self) -> int:
        return int(_NUMBER.unpack(self._control.recv(_NUMBER.size, socket.MSG_WAITALL))[0])
