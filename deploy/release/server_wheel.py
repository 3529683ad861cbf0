"""Wraps the folder of a packed server in a wheel. Arguments: that folder, the version, and the folder for the wheel."""

import base64
import csv
import hashlib
import io
import platform
import re
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path

MODULE = "light_task_scheduler_server"

#: The path of a file in the wheel, its content, and whether it is a program.
Entry = tuple[str, bytes, bool]


def platform_tag(server: Path) -> str:
    """Returns the oldest platform on which the native files of the server run."""
    machine = platform.machine()
    if sys.platform == "darwin":
        # Node.js 26 needs macOS 13.5, and tags name only major versions.
        return f"macosx_14_0_{machine}"
    native_files = [server / "lib/node", *server.glob("lib/system/*"), *server.rglob("*.node")]
    minors = [int(minor) for path in native_files for minor in re.findall(rb"GLIBC_2\.(\d+)", path.read_bytes())]
    return f"manylinux_2_{max(minors)}_{machine}" if minors else f"linux_{machine}"


def entries(server: Path, version: str, tag: str, info: str) -> Iterator[Entry]:
    yield f"{MODULE}/__init__.py", Path(__file__).with_name("server_module.py").read_bytes(), False
    yield f"{MODULE}/py.typed", b"", False
    for path in sorted(server.rglob("*")):
        if path.is_file():
            name = f"{MODULE}/server/{path.relative_to(server).as_posix()}"
            yield name, path.read_bytes(), bool(path.stat().st_mode & 0o100)
    texts = {
        "METADATA": [
            "Metadata-Version: 2.1",
            "Name: light-task-scheduler-server",
            f"Version: {version}",
            "Summary: The server of LTS over gRPC and the command lts, without an installation of Node.js.",
            "License: Apache-2.0. Node.js and the packages that it runs have their own licences, which are included.",
            "Requires-Python: >=3.15",
        ],
        "WHEEL": ["Wheel-Version: 1.0", "Generator: light-task-scheduler", "Root-Is-Purelib: false", f"Tag: {tag}"],
        "entry_points.txt": ["[console_scripts]", f"lts = {MODULE}:main"],
    }
    for name, lines in texts.items():
        yield f"{info}/{name}", "".join(f"{line}\n" for line in lines).encode(), False


def add(wheel: zipfile.ZipFile, name: str, content: bytes, is_program: bool) -> None:
    header = zipfile.ZipInfo(name)
    header.external_attr = (0o100755 if is_program else 0o100644) << 16
    wheel.writestr(header, content, zipfile.ZIP_DEFLATED)


def write_wheel(server: Path, version: str, output: Path) -> Path:
    tag, info = f"py3-none-{platform_tag(server)}", f"{MODULE}-{version}.dist-info"
    path = output / f"{MODULE}-{version}-{tag}.whl"
    record = io.StringIO()
    rows = csv.writer(record)
    with zipfile.ZipFile(path, "w") as wheel:
        for name, content, is_program in entries(server, version, tag, info):
            add(wheel, name, content, is_program)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
            rows.writerow([name, f"sha256={digest}", len(content)])
        rows.writerow([f"{info}/RECORD", "", ""])
        add(wheel, f"{info}/RECORD", record.getvalue().encode(), False)
    return path


if __name__ == "__main__":
    print(write_wheel(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3])))
