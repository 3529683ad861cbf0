"""Submits `count` jobs, or runs them in `count` processes."""

from effect import count, mode, queue, url, work
from light_task_scheduler import Client, Worker

client = Client(url)
if mode == "submit":
    client.submit_many({"node_group": queue, "payload_json": number} for number in range(int(count)))
else:
    worker = Worker(client, queue, processes=int(count))
    worker.runner()(lambda task: work(task.json()))
    worker.run()
