"""Operating jobs, beyond the cases that all libraries share."""

from dataclasses import dataclass
from datetime import timedelta

import pytest

from light_task_scheduler import DoNotRetry, JobFailed, LtsError, Step, current_job


@dataclass
class Order:
    id: int


def test_a_list_reads_pages_as_they_are_needed_and_builds_the_arguments(lts, app, monkeypatch):
    @app.job("bill")
    def bill(order: Order, note: str = "none") -> None:
        raise NotImplementedError

    app.submit_many(bill.job(Order(number)) for number in range(250))
    calls, call = [], app.client.call
    monkeypatch.setattr(app.client, "call", lambda method, request: calls.append(method) or call(method, request))
    listed = bill.list()
    first = next(listed)
    assert len(calls) == 1 and first.status.state == "READY"
    assert first.arguments["note"] == "none"
    assert sorted(each.arguments["order"].id for each in [first, *listed]) == list(range(250))
    assert len(calls) == 2


def test_a_payload_that_does_not_fit_spoils_only_its_own_arguments(lts, app, note):
    note.submit("fine")
    app.client.call("JobService/SubmitJob", {"job": {"node_group": "shop", "type": "note", "payload_text": "{}"}})
    listed = {each.status.instance_id: each for each in note.list()}
    outcomes = []
    for each in listed.values():
        try:
            outcomes.append(each.arguments["text"])
        except TypeError:
            outcomes.append("unfit")
    assert sorted(outcomes) == ["fine", "unfit"]


def test_a_filter_that_could_match_more_than_it_seems_is_refused(lts, app, note):
    run = note.using(delay="1h", limit_key="other").submit("stays")
    for empty in ({"limit_key": ""}, {"limit_key": None}, {"states": []}):
        with pytest.raises(ValueError, match="leave it out"):
            note.cancel_all(**empty)
    with pytest.raises(TypeError, match="selects no runs"):
        note.using(limit_key="acme").cancel_all()
    with pytest.raises(TypeError, match="is no filter"):
        note.cancel_all(key="acme")
    with pytest.raises(ValueError, match="give a filter"):
        app.cancel_all()
    assert note.cancel_all(before=lts.now + timedelta(minutes=59)) == 0
    assert run.status().state == "WAITING"
    assert app.cancel_all(since=lts.now) == 1


def test_a_retry_leads_to_one_new_run(lts, app, effects):
    @app.job("bill")
    def bill() -> str:
        if not effects:
            raise DoNotRetry("not paid")
        return "billed"

    with lts.worker(app):
        old = bill.submit()
        lts.advance("1h")
        new = bill.submit()
        lts.settle()
        effects.append("paid")
        retried = bill.retry_all(since=lts.now)
        assert [run.result() for run in retried.runs] == ["billed"] and not retried.refused
        assert new.retry().instance_id == retried.runs[0].instance_id
        assert old.retry().result() == "billed"
        with pytest.raises(LtsError):
            bill.using(delay="1h").submit().retry()


@pytest.mark.parametrize("total, decision, expected", [
    (5, None, ["small"]), (500, "approve", ["shipped"]), (500, "reject", ["refunded"]),
])  # fmt: skip
def test_a_workflow_waits_decides_and_undoes(lts, app, note, effects, total, decision, expected):
    charge = app.job("charge")(lambda: {"total": total}).step()
    small = note.step("small").named("small").only_if(charge, "total", below=100).after(charge)
    review = Step.approval("review", "Ship it?").only_if(charge, "total", above=100)
    paid = Step.signal("paid").after(review)
    pause = Step.pause("cool-off", "1d").after(paid)
    ship = note.step("shipped").named("ship").after(pause)
    refund = note.step("refunded").named("refund").after(review, when="FAILURE").undoes(charge)
    with lts.worker(app):
        run = app.workflow("order", charge, small, review, paid, pause, ship, refund).submit()
        lts.settle()
        if decision:
            getattr(run, decision)("review", "by ada")
        if decision == "approve":
            run.signal("paid")
            lts.advance("23h")
            assert effects == []
        lts.advance("2h")
        assert effects == expected
        if decision == "reject":
            with pytest.raises(JobFailed):
                run.result()
            with pytest.raises(LtsError, match="force"):
                run.retry()
        else:
            assert run.status().succeeded


def test_a_broadcast_runs_on_each_worker_and_a_shard_adds_parts(lts, app, note, effects):
    @app.job("flush", broadcast=True)
    def flush() -> None:
        node = current_job().shard.parameter
        current_job().add_parts([note.part(f"note-{node}", node)])

    with lts.worker(app, shards=True, node_id="a"), lts.worker(app, shards=True, node_id="b"):
        run = flush.submit()
        lts.advance("1m")
        assert run.status().succeeded
    assert sorted(effects) == ["a", "b"]


@pytest.mark.parametrize("period", ["", "2025-01..2025-03", "2999-01"])
def test_a_trigger_takes_one_period_that_is_due(lts, app, note, period):
    app.schedules.put(note.using(task_id="monthly", cron="0 2 1 * *", period="MONTH").job("report"))
    with pytest.raises(LtsError, match="INVALID_ARGUMENT"):
        app.schedules.trigger("monthly", period=period)
    assert list(note.list()) == []
