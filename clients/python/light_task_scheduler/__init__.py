"""Client and worker for LTS over gRPC. They speak JSON to a gateway or console, with only the standard library.

    worker = Worker(Client("http://127.0.0.1:7480"), "images", processes=4)

    @worker.runner("resize")
    def resize(task: Task) -> str:
        return f"resized {task.json()['file']}"

    worker.run()

Durations of this module are seconds. In fields of jobs, give a timedelta or a text such as "30s": a number there is
milliseconds, as in the contract.
"""

from ._client import Client
from ._errors import BatchFailed, DoNotRetry, JobFailed, LtsError, RetryLater, Sleep, Stopped
from ._jobs import new_id
from ._logs import TaskLogHandler
from ._parts import EndedParts, PartResult
from ._task import Period, Shard, Task
from ._worker import Worker

__all__ = [
    "BatchFailed", "Client", "DoNotRetry", "EndedParts", "JobFailed", "LtsError", "PartResult", "Period", "RetryLater",
    "Shard", "Sleep", "Stopped", "Task", "TaskLogHandler", "Worker", "new_id",
]  # fmt: skip
