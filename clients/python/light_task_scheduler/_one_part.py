"""`run_part`: a batch with one part, under the name of that part."""

from collections.abc import Callable, Mapping
from typing import Any

from ._ended_parts import EndedParts
from ._errors import DoNotRetry, PartFailed


class Part[Result](dict[str, Any]):
    """The fields of a part from `Job.part`. It also knows the type of its result."""

    def __init__(self, fields: Mapping[str, Any], read_result: Callable[[str], Result]) -> None:
        super().__init__(fields)
        self._read_result = read_result


def batch_name(part: object) -> str:
    if not isinstance(part, Part):
        raise DoNotRetry("run_part takes one part, as job.part(name, ...) makes it")
    return str(part["name"])


def only_result[Result](part: Part[Result], ended: EndedParts) -> Result:
    end, *others = ended.results()
    if others:
        raise DoNotRetry(f"part {part['name']} has the name of a batch; give it another name")
    if not end.succeeded:
        raise PartFailed(end.name, end.instance_id, end.result)
    return part._read_result(end.result)
