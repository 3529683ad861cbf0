"""Submits `count` jobs, or runs them in `count` processes."""

from effect import count, mode, queue, url, work
from light_task_scheduler import App, Client

app = App(Client(url), queue)
job = app.job("work")(work)
if mode == "submit":
    app.submit_many(job.job(number) for number in range(int(count)))
else:
    app.worker(processes=int(count)).run()
