"""The arguments of both programs, and the job that they run: it appends its number and the time to a file."""

import os
import sys
import time

mode, url, queue, count, path = sys.argv[1:]
effects = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT)


def work(number: int) -> int:
    os.write(effects, b"%010d %020d\n" % (number, time.time_ns() // 1000))
    return number
