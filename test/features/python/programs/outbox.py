"""Submits typed jobs in transactions of sqlite3. The arguments are the file, and the cases of fields as JSON."""

import json
import os
import sqlite3
import sys
import threading

from light_task_scheduler import App, Client, LtsError

db = sqlite3.connect(sys.argv[1], timeout=200)
app = App(Client(os.environ["URL"], timeout=200, namespace="ns"), "outbox")
mailed: list[str] = []


@app.job("mail", db=db)
def mail(to: str) -> str:
    mailed.append(to)
    return f"mailed {to}"


def with_units(field: str, value: object) -> object:
    """The cases have the milliseconds of the contract."""
    return f"{value}ms" if field == "execution_timeout" and isinstance(value, int) and value > 0 else value


def verdict(field: str, value: object) -> str:
    """Uses no namespace, which would make groups longer."""
    job = App(Client(os.environ["URL"]), "names").job("names", db=db)(mail._function)
    try:
        job.using(fields={field: with_units(field, value)}).submit("nobody")
    except LtsError as error:
        return error.message.split()[0]
    return "ok"


def refusal(to: object, **options: object) -> str:
    try:
        mail.using(**options).submit(to)
    except (LtsError, TypeError) as error:
        return str(error)
    return "ok"


dropped = mail.submit("nobody")
db.rollback()
first = mail.using(request_id="mail-7", task_id="订单7").submit("阿达")
again = mail.using(request_id="mail-7", task_id="订单7").submit("阿达")
later = mail.using(delay="1h30m").submit("bob")
with app.testing() as submitted:
    mail.submit("nobody")
report = {
    "verdicts": [verdict(*case) for case in json.loads(sys.argv[2])],
    "refusals": [refusal(7), refusal("a" * 2**20), refusal("a", delay="soon"), refusal("a", db=object())],
    "recorded": [job["payload"] for job in submitted],
    "later": later.instance_id,
}
db.commit()
threading.Thread(target=app.worker().run, daemon=True).start()
for name, run in (("before_relay", first), ("rolled_back", dropped)):
    try:
        run.result("1s")
    except TimeoutError as error:
        report[name] = str(error)
print("committed", flush=True)
print(json.dumps({**report, "results": [first.result(), again.result()], "mailed": mailed}))
