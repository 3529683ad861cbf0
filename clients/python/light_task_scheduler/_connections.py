"""Keeps runners from the application's connections that they cannot use: inherited ones, and broken ones of Django."""

import contextlib
import os
import socket
import stat
import sys
import threading
from typing import Any

from ._http import client_sockets
from ._logs import logger

# PQTRANS_INERROR of libpq, as psycopg 2 and 3 report it.
_TRANSACTION_IN_ERROR = 3


def is_aborted_on_postgres(driver_connection: object) -> bool:
    """After a failed statement, PostgreSQL answers a commit by a rollback, and its drivers report a success."""
    return getattr(getattr(driver_connection, "info", None), "transaction_status", None) == _TRANSACTION_IN_ERROR


def django_connections() -> list[Any]:
    """Returns those of this thread."""
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    return list(connections.all()) if connections and sys.modules["django.conf"].settings.configured else []


def close_django_connections() -> None:
    """Call it before a fork. Django opens a new connection only after it has closed the old one itself."""
    for each in django_connections():
        each.close()
        if hasattr(each, "close_pool"):
            each.close_pool()


def drop_broken_django_connections() -> None:
    """Django does this only around requests, and no hook reaches the threads that serve async runners."""
    for each in django_connections():
        # A transaction must not go on over a new connection.
        if each.errors_occurred and each.connection is not None and each.autocommit and not each.in_atomic_block:
            each.errors_occurred = False
            if not each.is_usable():
                each.close()


def warn_of_fork_losses() -> None:
    """Names the application's connections and threads, which the processes of the runners will lack."""
    own = set()
    # Another thread may add a socket meanwhile.
    with contextlib.suppress(RuntimeError):
        own = {each.fileno() for each in client_sockets}
    lost = {f"the connection to {peer}" for descriptor, peer in _peers().items() if descriptor not in own}
    others = set(threading.enumerate()) - {threading.current_thread(), threading.main_thread()}
    lost |= {f"the thread {each.name}" for each in others if not each.name.startswith("lts-")}
    if lost:
        advice = "if runners need that and its library does not handle forks, create it in a start hook"
        logger.warning("the runners' processes do not inherit %s; %s", ", ".join(sorted(lost)), advice)


def cut_inherited_connections() -> None:
    """Makes each connection to a server look closed in this process. Processes that share one mix up its replies."""
    dead, other = socket.socketpair()
    other.close()
    with dead:
        for descriptor in _peers():
            os.dup2(dead.fileno(), descriptor, inheritable=False)


def _peers() -> dict[int, object]:
    """Returns the address of each connected server, by file descriptor."""
    peers: dict[int, object] = {}
    with contextlib.suppress(FileNotFoundError):
        for descriptor in map(int, os.listdir("/dev/fd")):
            with contextlib.suppress(OSError):
                # The standard streams may be connections to a logging service.
                if (peer := _peer(descriptor)) and not any(os.path.sameopenfile(descriptor, each) for each in range(3)):
                    peers[descriptor] = peer
    return peers


def _peer(descriptor: int) -> object:
    if not stat.S_ISSOCK(os.fstat(descriptor).st_mode):
        return None
    is_blocking = os.get_blocking(descriptor)
    with socket.socket(fileno=os.dup(descriptor)) as copy:
        # With a default timeout, the copy has changed the mode of the original.
        os.set_blocking(descriptor, is_blocking)
        # Pairs of sockets, as multiprocessing has them, have no name.
        return copy.getpeername() if copy.type == socket.SOCK_STREAM else None
