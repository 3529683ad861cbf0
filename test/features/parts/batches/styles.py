"""The runners of rows.ts. Arguments: the URL of the console, and the folder of the records."""

import sys
import time
from concurrent.futures import ThreadPoolExecutor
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


meters = parts("meter", customers)


class Billing:
    def __init__(self, task):
        self.task, self.name = task, task.job.get("root_run", task.job)["task_id"]

    def flag(self, name):
        return folder / f"{self.name}.{name}"

    def record(self, effect):
        with open(folder / self.name, "a") as file:
            file.write(f"{effect}\n")

    def unpaid(self, items):
        return [item for item in items if not self.flag(f"charge-{item[0]}").exists()]

    def total(self, items):
        self.record(f"total {len(items)}")


def book(run):
    customer = run.task.payload.decode().split()[0]
    if customer == "bob" and not (folder / "bank.open").exists():
        if (folder / "bank.declines").exists():
            raise DoNotRetry("declined")
        run.flag("charging").touch()
        run.task.sleep(3_600)
    run.record(f"{run.task.job['type']} {customer}")
    run.flag(run.task.job["task_id"]).touch()
    return f"{customer} 4711"


def serve(styles):
    for job_type, style in styles.items():
        worker._runner(job_type)(lambda task, style=style: style(Billing(task)))
    worker.run()


def batch(run, name, given):
    run.flag("waiting").touch()
    ended = run.task.run_parts(name, given)
    if ended.failed:
        raise DoNotRetry("a part has failed")
    return [(part.name, part.result) for part in ended.results()]


def measure(run):
    return batch(run, "meter", meters)


def charge(run, items):
    return batch(run, "charge", charges(items))


def take_rows(run):
    if not run.flag("taken").exists():
        yield from charges(customers)
    run.flag("taken").touch()


def skips_phase(run):
    measure(run)
    if not run.flag("taken").exists():
        batch(run, "charge", take_rows(run))
    batch(run, "receipt", parts("receipt", charge(run, [])))


def saves_and_sums(run):
    items = measure(run)
    run.task.save("measured")
    batch(run, "charge", numbered(items))
    run.total(items)


def saves_cursor(run):
    given = charges(measure(run))
    for at in range(run.task.checkpoint or 0, len(given)):
        batch(run, f"page {at}", [given[at]])
        run.task.save(at + 1)


def sleeps(run):
    items = charge(run, measure(run))
    if run.task.checkpoint:
        return batch(run, "receipt", parts("receipt", items))
    run.task.save("charged")
    raise Sleep(0.001)


def branches(run):
    def branch(part):
        return batch(run, f"charge {part['name']}", charges(batch(run, part["name"], [part])))

    with ThreadPoolExecutor(3) as pool:
        run.total(sum(pool.map(branch, meters), []))


def moves_to_batches(run):
    if (folder / "bank.open").exists():
        return saves_and_sums(run)
    run.task.add_parts(meters + numbered(customers))
    run.task.save("measured")
    run.flag("waiting").touch()
    # A runner that has returned would not be called again.
    while not (folder / "bank.declines").exists():
        run.task.sleep(0.1)


def reads_truncated(run):
    ended = run.task.run_parts("export", [dict(name="all", type="large")])
    run.record(ended.results(allow_truncated=True)[0].truncated)
    ended.results()


def tolerates_failure(run):
    if not run.task.checkpoint:
        run.task.save(run.task.run_parts("mail", [dict(name="ann", type="bounce")]).failed)
        raise Sleep(0.001)
    return run.task.checkpoint


serve(
    dict(
        replaysAll=lambda run: charge(run, measure(run)),
        givesOpen=lambda run: run.total(charge(run, run.unpaid(measure(run)))),
        marksAsTaken=lambda run: run.total(batch(run, "charge", take_rows(run))),
        skipsPhase=skips_phase,
        savesAndSums=saves_and_sums,
        savesCursor=saves_cursor,
        sleeps=sleeps,
        branches=branches,
        partsOfParts=lambda run: run.total(batch(run, "charge", [dict(name="north", type="region")])[1:]),
        stampsPayloads=lambda run: charge(run, [(name, f"{name} {time.time()}") for name, _ in customers]),
        movesToBatches=moves_to_batches,
        readsTruncated=reads_truncated,
        toleratesFailure=tolerates_failure,
        region=lambda run: run.task.add_parts(charges(customers)),
        meter=lambda run: run.task.payload.decode(),
        large=lambda run: "x (of 70000 bytes)… [truncated]",
        bounce=lambda run: 1 / 0,
        charge=book,
        receipt=book,
    )
)
