"""Typed jobs as steps and as parts."""

from dataclasses import dataclass
from typing import Optional

import pytest

from light_task_scheduler import App, DoNotRetry, JobFailed, Sleep, current_job


@dataclass
class Page:
    url: str
    size: int


def test_items_and_results_are_arguments_and_steps_have_their_retries(lts, app, effects):
    urls = ["https://example.com/feed?id=7&x=1", "123", '"quoted"', "null", "订单"]

    @app.job("find")
    def find(count: int) -> dict[str, list[str]]:
        return {"urls": urls[:count]}

    @app.job("fetch", retries=1, retry_delay="1h", result_to="nobody", task_id="ignored")
    def fetch(url: str, scale: int = 2) -> Page:
        assert current_job().retries_used == 1
        return Page(url, len(url) * scale)

    @app.job("store")
    def store(page: Page) -> int:
        effects.append(page.url)
        return page.size

    @app.job("total")
    def total(sizes: list[int]) -> str:
        return str(sum(sizes))

    @app.job("quote")
    def quote(text: str) -> Page:
        return Page(text, 0)

    found = find.step(5)
    pages = fetch.step().for_each(found, path="urls", max_parallel=5)
    sizes = store.step().for_each(pages)
    summed = total.step().input(sizes)
    with lts.worker(app):
        run = app.workflow("crawl", found, pages, sizes, summed, quote.step().input(summed)).submit()
        lts.advance("1h")
        assert run.result() == Page("100", 0)
    assert sorted(effects) == sorted(urls)


def test_a_scheduled_workflow_joins_steps_and_handles_a_failure(lts, app, note, effects):
    join = app.job("join")(lambda: effects.append([note.result(current_job().inputs[name]) for name in "ab"]))
    fail = app.job("fail")(lambda: 1 / 0)
    first, second, failing = note.step("A").named("a"), note.step("B").named("b"), fail.step()
    handler = note.step("handled").after(failing, when="FAILURE")
    joined = join.step().after(first, second)
    app.workflow("daily", first, second, joined, failing, handler, cron="0 3 * * *").schedule()
    with lts.worker(app):
        lts.advance("1d")
    assert sorted(map(str, effects)) == ["A", "B", "['A', 'B']", "handled"]


def test_arguments_for_another_version_of_a_function_get_no_second_reading(lts, app, effects):
    take = app.job("take")(lambda renamed: effects.append(renamed))
    raw = {"node_group": "shop", "type": "take", "payload_json": {"old": 1}}
    as_step = {"node_group": "shop", "workflow": {"steps": [{"name": "a", "job": raw}]}}
    with lts.worker(app):
        runs = lts.client._submit_many([raw, as_step])
        lts.advance("1h")
    assert [take.run(each["instance_id"]).status().state for each in runs] == ["FAILED", "FAILED"]
    assert effects == []


@pytest.mark.parametrize("hint, result", [(str, ""), (Optional[int], None)])
def test_an_empty_result_is_an_argument_too(lts, app, effects, hint, result):
    @app.job("take")
    def take(value: hint) -> None:
        effects.append(value)

    first = app.job("give")(lambda: result).step()
    with lts.worker(app):
        app.workflow("w", first, take.step().input(first)).submit().result()
    assert effects == [result]


@pytest.mark.filterwarnings("error")
def test_a_step_warns_if_its_item_would_be_dropped(app, note):
    with pytest.warns(UserWarning, match="gets no item or result as its parameter row"):
        app.job("optional")(lambda row=None: row).step().for_each(note.step("a"))
    app.job("required")(lambda row, scale=1: row).step().for_each(note.step("a"))


def test_wrong_steps_raise_where_they_are_written(app, note):
    first = note.step("a")
    for build, text in (
        (lambda: app.workflow("w", note.step()), "missing a required argument"),
        (lambda: app.workflow("w", first, note.step("b")), "two steps are named note"),
        (lambda: note.step("b").input(first), "has its arguments already"),
        (lambda: note.step(7), "which is no str"),
        (lambda: note.using(delay="1h").part("p", "a"), "cannot have delay"),
    ):
        with pytest.raises((TypeError, ValueError), match=text):
            build()


def test_parts_have_their_retries_and_a_rerun_keeps_those_that_succeeded(lts, app, effects):
    declined = {"bob"}

    @app.job("charge", retries=1, retry_delay="1m")
    def charge(customer: str) -> int:
        assert current_job().retries_used == 1 and customer not in declined
        effects.append(customer)
        return len(customer)

    @app.job("bill")
    def bill() -> int:
        ended = current_job().run_parts("charges", (charge.part(name, name) for name in ("ann", "bob", "cy")))
        if ended.failed:
            raise DoNotRetry(f"{ended.failed} failed")
        return sum(map(charge.result, ended.results()))

    with lts.worker(app, threads=1):
        run = bill.using(task_id="bill").submit()
        lts.advance("1m")
        with pytest.raises(JobFailed, match="1 failed"):
            run.result()
        declined.clear()
        lts.client.call("JobService/RetryJobs", {"instance_id": run.instance_id, "only_failed": True})
        lts.advance("1m")
        assert bill.find("bill").result() == 8
    assert sorted(effects) == ["ann", "bob", "cy"]


def test_max_parallel_holds_across_a_deployment(lts, app, effects):
    @app.job("slow")
    def slow(number: int) -> None:
        if not current_job().checkpoint:
            effects.append(number)
            current_job().save(True)
            raise Sleep("1m")

    parts = [slow.part(str(number), number) for number in range(7)]
    fan = app.job("fan")(lambda: current_job().run_parts("all", parts, max_parallel=3).failed)
    with lts.worker(app):
        run = fan.submit()
        lts.settle()
    assert (len(effects), run.status().parts) == (3, (3, 0, 0))
    with lts.worker(app):
        lts.advance("1m")
        assert (len(effects), run.status().parts) == (6, (7, 3, 0))
        lts.advance("2m")
        assert run.result() == 0
    assert sorted(effects) == list(range(7))


def test_parts_have_their_group_and_their_key(lts, app, note, effects):
    other = App(app.client, "mails")
    mail = other.job("mail")(lambda: current_job().group)

    @app.job("fan")
    def fan() -> list[str]:
        ended = current_job().run_parts("all", [mail.part("far"), note.using(limit_key="acme").part("near", "keyed")])
        return [part.result for part in ended.results()]

    app.limits.set_key("acme", paused=True)
    with lts.worker(app), lts.worker(other):
        run = fan.submit()
        lts.settle()
        assert effects == []
        app.limits.set_key("acme", paused=False)
        assert run.result() == ['"mails"', "keyed"]


def test_more_waiting_runs_than_slots_do_not_deadlock(lts, app, effects):
    @app.job("tree")
    def tree(depth: int) -> int:
        if depth == 0:
            effects.append("leaf")
            return 1
        parts = [tree.part("left", depth - 1), tree.part("right", 0)]
        return sum(map(tree.result, current_job().run_parts("halves", parts, max_parallel=1).results()))

    with lts.worker(app, threads=1):
        assert tree.submit(20).result("200s") == 21
    assert len(effects) == 21


def test_a_worker_with_a_backlog_of_waiting_runs_polls_for_their_parts_alone(lts, app, note, effects):
    @app.job("fan", retries=1)
    def fan() -> None:
        effects.append("fan")
        current_job().run_parts("all", [note.part("only", "part")])

    runs = app.submit_many(fan.job() for _ in range(30))
    with lts.worker(app, threads=1):
        for run in runs:
            run.result("200s")
    assert effects.index("part") < 30 and len(effects) == 60


@pytest.mark.parametrize("look, state", [
    (repr, "FAILED"), (lambda ended: ended.failed, "SUCCEEDED"), (lambda ended: ended.results(), "SUCCEEDED"),
])
def test_failed_parts_fail_a_run_that_does_not_read_them(lts, app, effects, look, state):
    @app.job("charge")
    def charge(name: str) -> None:
        effects.append(name)
        if name == "bob":
            raise DoNotRetry("declined")

    @app.job("bill")
    def bill() -> None:
        look(current_job().run_parts("charges", (charge.part(name, name) for name in ("ann", "bob"))))

    with lts.worker(app):
        run = bill.submit()
        lts.settle()
    assert (run.status().state, sorted(effects)) == (state, ["ann", "bob"])
