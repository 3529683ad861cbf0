"""The backend for django.tasks, its worker command, and tasks with options of their own."""

from .options import task

__all__ = ["task"]
