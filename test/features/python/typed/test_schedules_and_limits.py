"""Schedules and limits."""

from datetime import datetime, timezone

import pytest

from light_task_scheduler import App, Client, LtsError, Sleep, current_job

new_year = datetime(2030, 1, 1, tzinfo=timezone.utc)


def test_a_schedule_of_a_user(lts, app, note, effects):
    lts.reset(now=new_year)
    daily = note.using(task_id="digest", cron="0 8 * * *", time_zone="Europe/Berlin")
    with lts.worker(app):
        app.schedules.put(daily.job("a"))
        assert app.schedules.get("digest").next_time == new_year.replace(hour=7)
        lts.advance("2d")
        app.schedules.suspend("digest")
        app.schedules.put(daily.job("b"))
        lts.advance("2d")
        assert effects == ["a", "a"] and app.schedules.get("digest").is_suspended
        assert app.schedules.trigger("digest").result() == "b"
        app.schedules.resume("digest")
        lts.advance("1d")
        app.schedules.delete("digest")
        lts.advance("2d")
        assert effects == ["a", "a", "b", "b"] and app.schedules.get("digest") is None
        with pytest.raises(LtsError):
            app.schedules.suspend("digest")
        app.schedules.put(daily.job("c"))
        lts.advance("1d")
    assert effects[4:] == ["c"]


@pytest.mark.parametrize("options, runs", [({}, 24), ({"keep_edits": True}, 24), ({"keep_edits": False}, 1)])
def test_keep_edits(lts, app, note, effects, options, runs):
    lts.reset(now=new_year)
    note.using(cron="0 8 * * *").schedule("tick")
    app.apply("shop", 1, **options)
    edit = {"node_group": "shop", "task_id": "note", "job": {"cron_expression": "30 * * * *"}}
    lts.client.call("ScheduleService/UpdateSchedule", edit)
    app.apply("shop", 2, **options)
    with lts.worker(app, schedules=False):
        lts.advance("1d")
    assert len(effects) == runs


@pytest.mark.parametrize("is_whole", [True, False])
def test_a_bare_number_passes_only_in_a_schedule_that_is_applied_unchanged(lts, app, note, effects, is_whole):
    lts.reset(now=new_year)
    daily = note.using(cron="0 8 * * *")
    daily.using(fields={"execution_timeout": 30_000}).schedule("tick")
    with pytest.raises(ValueError, match='no unit; give a timedelta, or "30000s" or "30000ms"'):
        app.apply("shop", 1)
    assert app.schedules.get("note") is None
    numbered = app._schedules.pop()
    daily.using(timeout="30s").schedule("tick")
    app._schedules[-1]["whole_payload"] = is_whole
    app.apply("shop", 1)
    app._schedules[:] = [numbered]
    app.apply("shop", 2)
    with lts.worker(app, schedules=False):
        lts.advance("1d")
    assert effects == ["tick"]


@pytest.mark.parametrize("options, error", [
    ({"at": datetime(2030, 1, 1, 8)}, "has no time zone"),
    ({"fields": {"retry_policy": {"delays": [5]}}}, "delays is 5, which has no unit"),
])
def test_an_unclear_time_is_refused(lts, app, note, effects, options, error):
    lts.reset(now=new_year)
    with pytest.raises(ValueError, match=error):
        note.using(**options).submit("unclear")
    note.using(at=new_year.replace(hour=8), fields={"execution_timeout": 0}).submit("clear")
    with lts.worker(app):
        lts.advance("2d")
    assert effects == ["clear"]


@pytest.mark.parametrize("overlap, runs", [("DISCARD_LATER", 1), ("CONCURRENT", 3)])
def test_overlap(lts, app, effects, overlap, runs):
    lts.reset(now=new_year)

    @app.job("long")
    def long() -> None:
        effects.append(current_job().instance_id)
        raise Sleep("1d")

    long.using(cron="30 * * * *", overlap=overlap).schedule()
    with lts.worker(app):
        lts.advance("3h")
    assert len(effects) == runs


def test_limits_of_a_group_and_its_keys(lts, app, note, effects):
    app.limits.set_group(key_starts_per_second=0.1)
    app.limits.set_key("big", starts_per_second=100)
    app.limits.set_key("paused", paused=True)
    with lts.worker(app):
        app.submit_many(note.using(limit_key=key).job(key) for key in ("small", "big", "paused") * 4)
        lts.advance("15s")
        assert [effects.count(key) for key in ("small", "big", "paused")] == [2, 4, 0]
        app.limits.set_group(key_starts_per_second=None)
        app.limits.set_key("paused", paused=False)
        lts.settle()
    assert len(effects) == 12
    with pytest.raises(TypeError, match="max_running"):
        app.limits.set_group(concurrency=1)


def test_a_namespace_applies_to_the_new_calls(lts, app, effects):
    inner = App(Client(namespace="test"), "shop")
    tick = inner.job("tick")(lambda: effects.append(current_job().group))
    parent = inner.job("parent")(lambda: current_job().run_parts("all", [tick.part("one")]).failed)
    with lts.worker(inner):
        inner.schedules.put(tick.using(task_id="tick", cron="0 0 1 1 *").job())
        inner.schedules.trigger("tick").result()
        inner.workflow("flow", parent.step()).submit().result()
    assert effects == ["test:shop"] * 2
    assert app.schedules.get("tick") is None
