"""The runners of table.ts. Arguments: the URL of the console, and the folder of the records."""

import sys
from pathlib import Path

from light_task_scheduler import Client, DoNotRetry, Sleep, Worker

worker = Worker(Client(sys.argv[1]), "shop", threads=64, grace=0.1, lease=15)
folder = Path(sys.argv[2])
customers = [(name, name) for name in ("ann", "bob", "cy")]


def parts(kind, items):
    return [dict(name=f"{kind}-{name}", type=kind, payload=result) for name, result in items]


def charges(items):
    return parts("charge", items)


def numbered(items):
    return charges(enumerate(result for _, result in items))


def only(kind, items):
    return [item for item in items if item[0].startswith(kind)]


meters = parts("meter", customers)


class Billing:
    def __init__(self, task):
        self.task, self.name = task, task.job.get("root_run", task.job)["task_id"]
        self.has_second_charge = False

    def flag(self, name):
        return folder / f"{self.name}.{name}"

    def record(self, effect):
        with open(folder / self.name, "a") as file:
            file.write(f"{effect}\n")

    def add(self, added, flag="any"):
        self.task.add_parts(added)
        self.has_second_charge |= any(part["type"] == "charge" and part["payload"] == "bob" for part in added)
        self.flag(flag).touch()

    def wait(self, *added):
        if added:
            self.add(*added)
        if self.has_second_charge:
            self.flag("waiting").touch()
        self.ended = self.task.wait_for_parts()
        if self.ended.failed:
            raise DoNotRetry("a part has failed")

    def read(self, *added):
        self.wait(*added)
        return [(part.name, part.result) for part in self.ended.results()]

    def read_and_save(self):
        items = self.read(meters)
        self.task.save("measured")
        return items

    def charge_unless_flagged(self):
        items = self.read(meters)
        return only("charge", items if self.flag("added").exists() else self.read(charges(items), "added"))

    def page(self, added):
        for at in range(self.task.checkpoint or 0, len(added)):
            self.wait([added[at]])
            self.task.save(at + 1)

    def unpaid(self, items):
        return [item for item in items if not self.flag(f"charge-{item[0]}").exists()]

    def total(self, items):
        self.record(f"total {len(items)}")


def saves_stages(run):
    if not run.task.checkpoint:
        run.add(meters)
        run.task.save("measuring")
    if run.task.checkpoint != "charging":
        run.add(charges(only("meter", run.read())))
        run.task.save("charging")
    run.total(only("charge", run.read()))


def sleeps(run):
    items = run.read(meters)
    if run.task.checkpoint:
        return run.add(parts("receipt", only("charge", items)))
    run.wait(charges(only("meter", items)))
    run.task.save("charged")
    raise Sleep(0.001)


def sums_after_open(run):
    for part in charges(run.unpaid(customers)):
        run.wait([part])
    run.total(run.read())


def skips_add(run):
    items = run.read(meters)
    if not run.flag("added").exists():
        run.add(charges(items), "added")
    run.total(only("charge", run.read()))


def saves_and_sums(run):
    items = run.read_and_save()
    run.wait(charges(customers))
    run.total(items)


def book(run):
    customer = run.task.text().split()[0]
    if customer == "bob" and not (folder / "bank.open").exists():
        if (folder / "bank.declines").exists():
            raise DoNotRetry("declined")
        run.flag("charging").touch()
        run.task.sleep(3_600)
    run.record(f"{run.task.job['type']} {customer}")
    run.flag(run.task.job["task_id"]).touch()
    return f"{customer} 4711"


runners = dict(
    returnsParts=lambda run: run.add(charges(customers)),
    onePhase=lambda run: run.total(run.read(charges(customers))),
    selectsByName=lambda run: run.total(only("charge", run.read(charges(only("meter", run.read(meters)))))),
    savesStages=saves_stages,
    sleeps=sleeps,
    replaysAll=lambda run: run.wait(charges(run.read(meters))),
    addsOpen=lambda run: run.wait(charges(run.unpaid(only("meter", run.read(meters))))),
    addsOpenInPages=lambda run: [run.wait([part]) for part in charges(run.unpaid(only("meter", run.read(meters))))],
    addsOpenUnselected=lambda run: run.wait(charges(run.unpaid(run.read(meters)))),
    savesPages=lambda run: run.page(charges(only("meter", run.read(meters)) + [("dee", "dee"), ("ed", "ed")])),
    marksAsTaken=lambda run: run.total(run.read([] if run.flag("taken").exists() else charges(customers), "taken")),
    sumsAfterOpen=sums_after_open,
    skipsAdd=skips_add,
    skipsWait=lambda run: run.total(run.charge_unless_flagged()),
    skipsWaitOfThree=lambda run: run.wait(parts("receipt", run.charge_unless_flagged())),
    savesUnselected=lambda run: run.wait(charges(run.read_and_save())),
    savesCursor=lambda run: run.page(charges(run.read(meters))),
    savesNumbered=lambda run: run.wait(numbered(run.read_and_save())),
    savesNumberedCursor=lambda run: run.page(numbered(run.read(meters))),
    savesAndSums=saves_and_sums,
    meter=lambda run: run.task.text(),
    charge=book,
    receipt=book,
)


def serve(styles):
    for job_type, style in styles.items():
        worker.runner(job_type)(lambda task, style=style: style(Billing(task)))
    worker.run()


if __name__ == "__main__":
    serve(runners)
