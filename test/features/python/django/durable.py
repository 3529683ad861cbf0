"""Runs durable jobs with transactions of Django, and prints the end of each with the pages that it has stored."""

import json
import logging
import os
import threading

import django
from django.db import transaction

from light_task_scheduler import App, Client, JobFailed, current_job

django.setup()
from shop.models import Page  # noqa: E402

app = App(Client(os.environ["URL"]), "pages")


def store(run, number):
    run.step(f"page {number}", lambda key: transaction.atomic(Page.objects.create)(run=run.task_id, number=number).pk)


@app.job("inside", durable=True)
def inside():
    store(current_job(), 1)
    current_job().sleep("nap", "1ms")
    store(current_job(), 2)


@app.job("around", durable=True)
def around(waits: bool):
    try:
        with transaction.atomic():
            current_job().sleep("nap", "1ms") if waits else store(current_job(), 1)
    except Exception:
        store(current_job(), 99)


def end_of(job, task_id, *args):
    try:
        job.using(task_id=task_id).submit(*args).result()
        message = ""
    except JobFailed as error:
        message = error.message
    return [message, sorted(Page.objects.filter(run=task_id).values_list("number", flat=True))]


logging.disable()
threading.Thread(target=app.worker().run, daemon=True).start()
# As in a TestCase, this thread has a transaction of its own meanwhile.
with transaction.atomic():
    print(json.dumps([end_of(inside, "inside"), end_of(around, "step", False), end_of(around, "wait", True)]))
