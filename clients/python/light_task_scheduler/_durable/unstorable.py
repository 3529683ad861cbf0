"""The result of a step that has no JSON form and no declared type."""

from typing import Any, NoReturn

from .journal import Journal


class Unstorable:
    """A job may ignore or return it. Any use fails the run, because its error handling would undo work that is done."""

    def __init__(self, journal: Journal, step: str, kind: str) -> None:
        self._journal, self._step, self._kind = journal, step, kind

    def __repr__(self) -> str:
        return f"<the unstored {self._kind} of step {self._step}>"

    def _refuse(self, *args: Any, **kwargs: Any) -> NoReturn:
        advice = "use it inside the step, and return only the data that you need"
        message = f"step {self._step} has returned a value of type {self._kind}, which cannot be stored; {advice}"
        if self._journal.has_code_ended:
            raise TypeError(message)
        self._journal.refuse(message)

    __getattr__ = __getitem__ = __call__ = __iter__ = __len__ = __contains__ = __enter__ = __exit__ = _refuse
    __bool__ = __str__ = __format__ = __float__ = __index__ = __hash__ = _refuse
    __eq__ = __lt__ = __le__ = __gt__ = __ge__ = _refuse
