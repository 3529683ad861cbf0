"""Tests of tasks with their own options, beside the test of the guide. JOB in the settings has 2 retries after 1 s."""

from datetime import datetime, timezone

import pytest
from django.db import transaction
from django.tasks import task as django_task

from light_task_scheduler import Client, current_job
from light_task_scheduler.django import task
from shop.models import Invoice
from shop.tasks import bill

pytestmark = pytest.mark.django_db(transaction=True)
calls = []


@task(retries=4, retry_delay="1h", queue_name="mails", priority=10)
def patient():
    calls.append("patient")
    raise OSError("down")


@django_task
def usual():
    calls.append("usual")
    raise OSError("down")


@task(retries=0, timeout="50ms")
def slow():
    current_job().sleep(600)


@task(starts_per_second=0.1)
def paced():
    calls.append("paced")


@task(cron="0 3 * * *")
def nightly():
    calls.append(current_job().scheduled_time.strftime("%d %H:%M"))


@pytest.fixture(autouse=True)
def worker(lts):
    calls.clear()
    lts.reset(outbox="default", now=datetime(2030, 1, 1, tzinfo=timezone.utc))
    lts.busy_timeout = 200
    with lts.django_worker():
        yield


def test_a_task_has_its_own_retries_and_timeout(lts):
    results = [patient.enqueue(), usual.enqueue(), slow.enqueue()]
    lts.advance("90m")
    assert (calls.count("patient"), calls.count("usual")) == (2, 3)
    lts.advance("3h")
    assert (calls.count("patient"), calls.count("usual")) == (5, 3)
    for result in results:
        result.refresh()
    assert [(each.status, each.attempts) for each in results] == [("FAILED", 5), ("FAILED", 3), ("FAILED", 1)]
    assert (results[0].task.queue_name, results[0].task.priority) == ("mails", 10)
    assert "timed out" in results[2].errors[0].traceback


def test_a_job_by_name_has_the_rules_and_limits_of_its_task(lts):
    for each in (patient, usual, paced, paced, paced):
        Client()._submit(node_group=each.queue_name, type=each.module_path)
    lts.advance("15s")
    assert [calls.count(name) for name in ("patient", "usual", "paced")] == [1, 3, 2]
    lts.advance("5h")
    assert calls.count("patient") == 5


def test_a_task_with_a_schedule_can_be_enqueued_too(lts):
    nightly.enqueue()
    lts.advance("2d")
    assert calls == ["01 00:00", "01 03:00", "02 03:00"]


def test_a_rollback_drops_its_task(lts):
    with transaction.atomic():
        bill.enqueue(1)
        transaction.set_rollback(True)
    bill.enqueue(2)
    lts.settle()
    assert [each.order for each in Invoice.objects.all()] == [2]
