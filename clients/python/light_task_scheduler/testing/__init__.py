"""Tests with a real scheduler whose time stands still. pytest gets it as the fixture `lts`."""

from .scheduler import Scheduler

__all__ = ["Scheduler"]
