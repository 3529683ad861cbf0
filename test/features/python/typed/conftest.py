"""Each test defines its jobs on an app whose own address has no server."""

import socket

import pytest

from light_task_scheduler import App, Client


@pytest.fixture
def app(lts):
    lts.busy_timeout = 200
    with socket.socket() as unserved:
        unserved.bind(("127.0.0.1", 0))
        yield App(Client(f"http://127.0.0.1:{unserved.getsockname()[1]}", timeout=200), "shop")


@pytest.fixture
def effects():
    return []


@pytest.fixture
def note(app, effects):
    @app.job("note")
    def note(text: str) -> str:
        effects.append(text)
        return text

    return note
