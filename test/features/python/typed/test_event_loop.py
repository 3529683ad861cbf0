"""The worker of an async test."""

import asyncio

import pytest


@pytest.fixture
def loops(app):
    """The loop of each call of a hook, or of the job `later`."""
    seen = []

    async def note_loop() -> None:
        seen.append(asyncio.get_running_loop())

    app.on_start(note_loop)
    app.on_stop(note_loop)
    app.job("later", delay="3d")(note_loop).submit()
    return seen


@pytest.mark.asyncio
async def test_jobs_and_hooks_run_on_the_loop_of_the_test(lts, app, loops):
    async with lts.worker(app):
        await lts.aadvance("3d")
    assert loops == 3 * [asyncio.get_running_loop()]


@pytest.mark.asyncio
async def test_a_call_that_would_block_that_loop_names_its_async_form(lts, app, loops):
    with pytest.raises(RuntimeError, match="async with"), lts.worker(app):
        pass
    async with lts.worker(app):
        with pytest.raises(RuntimeError, match="await lts.aadvance"):
            lts.advance("3d")
