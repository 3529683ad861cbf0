"""The logger of the library, and the way from `logging` to the log of a run."""

import logging

lazy from ._link import current_link

logger = logging.getLogger("light_task_scheduler")
_LEVELS = ((logging.ERROR, "ERROR"), (logging.WARNING, "WARN"), (logging.INFO, "INFO"))


class TaskLogHandler(logging.Handler):
    """Adds each record that a runner or its coroutines write to the log of their run."""

    def emit(self, record: logging.LogRecord) -> None:
        if link := current_link.get():
            level = next((name for least, name in _LEVELS if record.levelno >= least), "DEBUG")
            try:
                link.log(self.format(record), level)
            except Exception:
                self.handleError(record)
