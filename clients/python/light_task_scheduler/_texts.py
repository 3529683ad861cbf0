"""The rule for names, and texts with half of a character. The gateway mends such a field, or refuses it as a name."""

import re
from collections.abc import Mapping

#: The fields that hold maps of texts. Their keys are not the names of fields.
TEXT_MAPS = ("ext_params", "environment", "headers", "archive_headers", "metadata", "inputs", "resources")
# The fields that tell things apart. Mending would make two different values of one equal.
_NAME_FIELDS = (
    "task_id", "followers", "follows_all", "request_id", "limit_key", "key", "name", "names", "step", "signal",
    "origin", "batch", "message_id",
)  # fmt: skip
_SURROGATE = re.compile(r"[\ud800-\udfff]")
_CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f-\x9f]")
_HALF_CHARACTER = "it has half of a character, as after a cut through an emoji; cut between characters"


def mended(text: str) -> str:
    """Returns a text with U+FFFD for each lone surrogate."""
    if text.isascii() or not _SURROGATE.search(text):
        return text
    return text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def name_refusal(subject: str, name: object) -> str:
    """Returns the message for an invalid name of a part or batch, or "" for a valid one."""
    if not isinstance(name, str) or not 1 <= len(name.encode(errors="surrogatepass")) <= 1_000:
        fault = "give a text of 1 to 1,000 bytes"
    elif _CONTROL_CHARACTER.search(name):
        fault = "give a text without control characters, such as line breaks and tabs"
    elif _has_half_character(name):
        fault = _HALF_CHARACTER
    else:
        return ""
    return f"{subject} is {name!r:.100}; {fault}"


def broken_name_refusal(value: object, field: str = "") -> str:
    """Returns the message for a job that has a name or key with half of a character, or "" if it has none."""
    if isinstance(value, str):
        is_refused = _has_half_character(value) and _contract_name(field) in _NAME_FIELDS
        return f"{field} is not valid text; {_HALF_CHARACTER}" if is_refused else ""
    if isinstance(value, list):
        return next(filter(None, (broken_name_refusal(each, field) for each in value)), "")
    if isinstance(value, Mapping) and _contract_name(field) not in TEXT_MAPS:
        return next(filter(None, (broken_name_refusal(each, str(name)) for name, each in value.items())), "")
    return ""


def _has_half_character(text: str) -> bool:
    """Two surrogates that form a pair are a whole character in JSON."""
    return not text.isascii() and mended(text).count("\ufffd") > text.count("\ufffd")


def _contract_name(field: str) -> str:
    """Returns task_id for taskId, which JSON allows too."""
    return re.sub("[A-Z]", r"_\g<0>", field).lower()
