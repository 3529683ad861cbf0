"""Enqueues in transactions while no relay runs, and then waits for the effects."""

import asyncio
import io
import time

import django
from django.core.management import call_command
from django.db import connection, transaction
from django.tasks.exceptions import TaskResultDoesNotExist
from light_task_scheduler import App, LtsError

django.setup()
from shop.models import Invoice  # noqa: E402
from shop.tasks import bill  # noqa: E402

app = App(bill.get_backend().client, "default")


@app.job("shop.tasks.bill", db="default")
def typed_bill(args: list[int]) -> None:
    """Has the type and the payload of the task, so that its worker runs it."""


def warnings() -> str:
    output = io.StringIO()
    call_command("check", database=["default"], stdout=io.StringIO(), stderr=output)
    return output.getvalue()


with transaction.atomic():
    kept = bill.enqueue(1)
    typed_bill.submit([2])
    with transaction.atomic():
        dropped = bill.enqueue(-1)
        typed_bill.submit([-2])
        transaction.set_rollback(True)
try:
    with transaction.atomic():
        bill.enqueue(-3)
        typed_bill.using(task_id="a\nb").submit([-4])
except LtsError as error:
    print(error.reason)
asyncio.run(bill.aenqueue(3))
asyncio.run(typed_bill.asubmit([4]))
refused = bill.enqueue(-5)

with connection.cursor() as cursor:
    cursor.execute("UPDATE lts_submit SET error = 'NOT_PERMITTED: no' WHERE job LIKE %s", [f"%{refused.id}%"])
    print("fresh rows:", repr(warnings()))
    cursor.execute("UPDATE lts_submit SET created_at = created_at - 600000")
    print("old rows:", "lts.W001" in warnings())
print(bill.get_result(kept.id).status, bill.get_result(refused.id).status, "committed", flush=True)

while not kept.is_finished or Invoice.objects.count() < 4:
    time.sleep(0.1)
    kept.refresh()
try:
    dropped.refresh()
except TaskResultDoesNotExist:
    print(kept.return_value, sorted(Invoice.objects.values_list("order", flat=True)), repr(warnings()))
