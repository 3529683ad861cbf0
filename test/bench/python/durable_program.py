"""One application with durable steps: on DBOS for the URL of a PostgreSQL, else on LTS. Loads come over IPC."""

import json
import os
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

url = sys.argv[1]
calls = []


def work(size):
    calls.append(None)
    return os.urandom(size // 2).hex()


def on_dbos():
    """DBOS has its defaults, and calls workflows directly, without a queue."""
    from dbos import DBOS

    DBOS(config={"name": "bench", "system_database_url": f"{url.rpartition('/')[0]}/dbos", "log_level": "ERROR"})
    step = DBOS.step()(work)

    @DBOS.workflow()
    def body(steps, size):
        for _ in range(steps):
            step(size)

    DBOS.launch()
    return body


def on_lts():
    from light_task_scheduler import App, Client, current_job

    app = App(Client(url), "bench")

    @app.job("body", durable=True)
    def body(steps, size):
        run = current_job()
        for number in range(steps):
            run.step(f"step {number}", lambda key: work(size))

    threading.Thread(target=app.worker(threads=200).run, daemon=True).start()
    return lambda steps, size: body.submit(steps, size).result()


run_once = on_dbos() if url.startswith("postgres") else on_lts()
callers = ThreadPoolExecutor(200)
channel = socket.socket(fileno=int(os.environ["NODE_CHANNEL_FD"]))
channel.setblocking(True)
channel.sendall(b'"ready"\n')
for load in map(json.loads, channel.makefile("rb")):
    calls.clear()
    began_at = time.perf_counter()
    # All runs of a load start at once.
    for run in [callers.submit(run_once, load["steps"], load["bytes"]) for _ in range(load["runs"])]:
        run.result()
    channel.sendall(json.dumps({"ms": (time.perf_counter() - began_at) * 1000, "calls": len(calls)}).encode() + b"\n")
os._exit(0)
