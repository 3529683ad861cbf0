"""The server of LTS over gRPC. This package contains the command `lts` and the Node.js that runs it."""

import os
import sys


def launcher() -> str:
    """Returns the path of the program `lts`."""
    return os.path.join(os.path.dirname(os.path.abspath(__file__)), "server", "bin", "lts")


def main() -> None:
    """Replaces this process by `lts`, so that signals reach the server."""
    os.execv(launcher(), [launcher(), *sys.argv[1:]])
