"""The Python worker of billing-load.ts. It runs with the library of this release and of the previous one."""

import sys
import time

from light_task_scheduler import App, Client, Sleep, current_job

url, access, effects = sys.argv[1:]
app = App(Client(url, access=access), "python")


@app.job("transfer")
def transfer(name: str) -> None:
    job = current_job()
    with open(effects, "a") as file:
        file.write(f"{name} {'credited' if job.checkpoint else 'debited'}\n")
    # Long enough for each stop of a node to meet running jobs.
    time.sleep(0.3)
    if not job.checkpoint:
        job.save(True)
        raise Sleep(5)


app.worker(threads=8).run()
