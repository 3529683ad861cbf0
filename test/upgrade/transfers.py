"""The Python worker of billing-load.ts. It runs with the library of this release and of the previous one."""

import sys
import time

from light_task_scheduler import Client, Sleep, Task, Worker

url, access, effects = sys.argv[1:]
worker = Worker(Client(url, access=access), "python", threads=8)


@worker.runner("transfer")
def transfer(task: Task) -> None:
    with open(effects, "a") as file:
        file.write(f"{task.payload.decode()} {'credited' if task.checkpoint else 'debited'}\n")
    # Long enough for each stop of a node to meet running jobs.
    time.sleep(0.3)
    if not task.checkpoint:
        task.save(True)
        raise Sleep(5)


worker.run()
