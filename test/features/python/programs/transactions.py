"""Jobs that write pages with SQLAlchemy. Arguments: the console's URL and a file of SQLite with the table `page`."""

import contextlib
import sys

from sqlalchemy import create_engine, insert, select, text
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column

from light_task_scheduler import App, Client, Sleep, current_job

app = App(Client(sys.argv[1], timeout=300), "pages")
engine = create_engine(f"sqlite:///{sys.argv[2]}")
async_engine = create_async_engine(f"sqlite+aiosqlite:///{sys.argv[2]}")


class Base(DeclarativeBase):
    pass


class Page(Base):
    __tablename__ = "page"
    task: Mapped[str] = mapped_column(primary_key=True)
    number: Mapped[int] = mapped_column(primary_key=True)


def next_page():
    return {"task": current_job().task_id, "number": (current_job().checkpoint or 0) + 1}


def write_page(connection):
    """Returns whether further pages follow."""
    page = next_page()
    connection.execute(text("INSERT INTO page VALUES (:task, :number) RETURNING number"), page).all()
    current_job().save(page["number"])
    return page["number"] < 3


def add_page(session):
    session.add(Page(**(page := next_page())))
    current_job().save(page["number"])
    return page["number"] < 3


def fail_once():
    if current_job().attempt == 1:
        raise ValueError("once")


@app.job("sleeps-after")
def sleeps_after() -> None:
    with engine.begin() as connection:
        has_more = write_page(connection)
    if has_more:
        raise Sleep(0.001)


@app.job("sleeps-inside")
def sleeps_inside() -> None:
    with engine.begin() as connection:
        if write_page(connection):
            raise Sleep(0.001)


@app.job("sleeps-unflushed")
def sleeps_unflushed() -> None:
    with Session(engine) as session, session.begin():
        session.add(Page(**next_page()))
        raise Sleep(0.001)


@app.job("fails-once")
def fails_once() -> None:
    with engine.begin() as connection:
        while write_page(connection):
            fail_once()


@app.job("fails-unflushed")
def fails_unflushed() -> None:
    with Session(engine) as session:
        has_more = add_page(session)
        fail_once()
        session.commit()
    if has_more:
        raise Sleep(0.001)


@app.job("fails-flushed")
def fails_flushed() -> None:
    with Session(engine) as session, session.begin():
        while add_page(session):
            session.flush()
            fail_once()


@app.job("fails-async")
async def fails_async() -> None:
    async with AsyncSession(async_engine) as session, session.begin():
        await session.execute(insert(Page), [page := next_page()])
        await current_job().asave(page["number"])
        fail_once()
    if page["number"] < 3:
        raise Sleep(0.001)


@app.job("savepoint")
def savepoint() -> None:
    with engine.begin() as connection:
        has_more = write_page(connection)
        with contextlib.suppress(ValueError), connection.begin_nested():
            has_more = has_more and write_page(connection)
            fail_once()
    if has_more:
        raise Sleep(0.001)


@app.job("only-reads")
def only_reads() -> None:
    with Session(engine) as session:
        session.scalars(select(Page)).all()
        session.execute(text("DELETE FROM page WHERE number < 0"))
        if current_job().checkpoint is None:
            current_job().save(0)
            raise Sleep(0.001)


@app.job("rolls-back")
def rolls_back() -> None:
    with engine.connect() as connection:
        while write_page(connection):
            if current_job().attempt == 1:
                connection.rollback()
                raise Sleep(0.001)
        connection.commit()


@app.job("autocommit")
def autocommit() -> None:
    with engine.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
        if write_page(connection):
            raise Sleep(0.001)


def insert_page(connection, number):
    connection.execute(insert(Page), {"task": current_job().task_id, "number": number})


@app.job("step-inside", durable=True)
def step_inside() -> None:
    with engine.begin() as connection:
        current_job().step("page", lambda key: insert_page(connection, 1))
        current_job().sleep("nap", "1ms")


@app.job("inside-steps", durable=True)
def inside_steps() -> None:
    def commit_page(number):
        with engine.begin() as connection:
            insert_page(connection, number)

    with Session(engine) as reader:
        for number in (1, 2, 3):
            reader.scalars(select(Page)).all()
            current_job().step(f"page {number}", lambda key: commit_page(number))
            current_job().sleep(f"nap {number}", "1ms")


app.worker(threads=1).run()
