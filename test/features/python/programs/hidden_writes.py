"""Jobs whose writes show in no statement, or follow their save. Arguments: the console's URL and that of SQLAlchemy."""

import contextlib
import io
import sys
from collections.abc import Callable

from sqlalchemy import Connection, create_engine, select, text
from sqlalchemy.exc import DBAPIError
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column, scoped_session, sessionmaker

from light_task_scheduler import App, Client, Sleep, current_job

app = App(Client(sys.argv[1], timeout=300), "pages")
engine = create_engine(sys.argv[2])
scoped = scoped_session(sessionmaker(engine))


class Base(DeclarativeBase):
    pass


class Page(Base):
    __tablename__ = "page"
    task: Mapped[str] = mapped_column(primary_key=True)
    number: Mapped[int] = mapped_column(primary_key=True)


def page(number: int = 1) -> Page:
    return Page(task=current_job().task_id, number=number)


def fail_once() -> None:
    if current_job().attempt == 1:
        raise ValueError("once")


def resumed(name: str) -> Callable[[Callable[[], None]], None]:
    """Declares a job that skips its work if it finds a checkpoint, and then returns that."""
    def declare(work: Callable[[], None]) -> None:
        @app.job(name)
        def run() -> str:
            if current_job().checkpoint is not None:
                return f"found {current_job().checkpoint}"
            work()
            return "worked"
    return declare


def send(sql: str) -> Callable[[Connection], object]:
    return lambda connection: connection.execute(text(sql), {"task": current_job().task_id}).close()


def copy(connection: Connection) -> None:
    connection.connection.cursor().copy_expert("COPY page FROM STDIN", io.StringIO(f"{current_job().task_id}\t1\n"))


def declare_writer(name: str, write: Callable[[Connection], object]) -> None:
    @resumed(name)
    def _() -> None:
        with Session(engine) as session:
            write(session.connection())
            current_job().save(1)
            fail_once()
            session.commit()


insert = send("-- a comment\nINSERT INTO page VALUES (:task, 1) RETURNING number")
declare_writer("comment", insert)
declare_writer("call", send("CALL add_page(:task)"))
declare_writer("select", send("SELECT added_page(:task)"))
declare_writer("copy", copy)


@app.job("leaves-open")
def leaves_open() -> None:
    scoped.scalars(select(Page)).all()


def declare_successor(name: str, write: Callable[[], object]) -> None:
    @resumed(name)
    def _() -> None:
        write()
        current_job().save(1)
        scoped.flush()
        if current_job().attempt == 1:
            scoped.rollback()
        fail_once()
        scoped.commit()


declare_successor("scoped", lambda: scoped.add(page()))
declare_successor("scoped-copy", lambda: copy(scoped.connection()))


@resumed("saves-first")
def saves_first() -> None:
    with engine.begin() as connection:
        current_job().save(1)
        insert(connection)
        fail_once()


def declare_early_saver(name: str, write: Callable[[Session], object]) -> None:
    @resumed(name)
    def _() -> None:
        with Session(engine) as session, session.begin():
            current_job().save(1)
            write(session)
            fail_once()


declare_early_saver("saves-before-add", lambda session: session.add(page()))
declare_early_saver("saves-before-statement", lambda session: insert(session.connection()))


@resumed("saves-before-error")
def saves_before_error() -> None:
    with engine.begin() as connection:
        current_job().save(1)
        (send("INSERT INTO missing VALUES (1)") if current_job().attempt == 1 else insert)(connection)


@resumed("saves-before-savepoint")
def saves_before_savepoint() -> None:
    with Session(engine) as session, session.begin():
        current_job().save(1)
        insert(session.connection())
        with contextlib.suppress(DBAPIError), session.begin_nested():
            session.add(page())
    fail_once()


@resumed("saves-between")
def saves_between() -> None:
    with Session(engine) as session:
        session.add(page())
        session.commit()
        session.scalars(select(Page)).all()
        current_job().save(1)
        session.add(page(2))
        session.flush()
        fail_once()


@resumed("locks")
def locks() -> None:
    with Session(engine) as session, session.begin():
        session.scalars(select(Page).with_for_update()).all()
        current_job().save(1)
        raise Sleep(0.001)


@resumed("reads-long")
def reads_long() -> None:
    with engine.begin() as connection:
        for number in (1, 2):
            connection.execute(select(Page)).all()
            current_job().save(number)
        insert(connection)
        fail_once()


app.worker(threads=1).run()
