"""The same with Celery. Like LTS, it acknowledges a job after its work and stores its result."""

from celery import Celery
from effect import count, mode, queue, url, work

app = Celery("bench", broker=url, backend=url)
app.conf.update(task_acks_late=True, task_reject_on_worker_lost=True, task_default_queue=queue)
job = app.task(name="work")(work)
if mode == "submit":
    for number in range(int(count)):
        job.delay(number)
else:
    quiet = ["--loglevel=ERROR", "--without-gossip", "--without-mingle", "--without-heartbeat"]
    app.worker_main(["worker", "--pool=prefork", f"--concurrency={count}", *quiet])
