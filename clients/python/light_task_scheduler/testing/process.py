"""Starts `lts test-server`, and controls it with lines of JSON on its standard streams."""

import importlib
import json
import os
import shutil
import subprocess
import threading
from typing import IO, cast

from .._errors import LtsError
from .._values import Json

_NO_SERVER = (
    "the test server needs the program lts: install the wheel light-task-scheduler-server, put lts on the PATH, "
    "or set LTS_BIN; see docs/operations/install.md"
)


def _find_program() -> str:
    if program := os.environ.get("LTS_BIN"):
        return program
    try:
        return str(importlib.import_module("light_task_scheduler_server").launcher())
    except ImportError:
        if program := shutil.which("lts"):
            return program
    raise RuntimeError(_NO_SERVER)


class ServerProcess:
    def __init__(self) -> None:
        command = [_find_program(), "test-server"]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")
        self._input, self._output = cast(IO[str], self._process.stdin), cast(IO[str], self._process.stdout)
        self._lock = threading.Lock()
        # Replies that nobody has read, because their call was interrupted, as by the timeout of a test.
        self._unread = 0
        #: `grpc`, `http` and `clock_file`.
        self.greeting = self._read()

    def call(self, request: Json) -> None:
        with self._lock:
            print(json.dumps(request), file=self._input, flush=True)
            self._unread += 1
            while self._unread:
                reply = self._read()
                self._unread -= 1
        if error := reply.get("error"):
            raise LtsError(error["reason"], error["message"])

    def close(self) -> None:
        # A forked process of the application may hold the pipe open, so its end alone may not stop the server.
        self._process.terminate()
        self._process.communicate()

    def _read(self) -> Json:
        if line := self._output.readline():
            return cast(Json, json.loads(line))
        raise RuntimeError(f"lts test-server has ended with the code {self._process.wait()}; see its output above")
