"""Registers the system check of the app."""

from django.apps import AppConfig
from django.core import checks

from .outbox import check_relay


class LtsConfig(AppConfig):
    name = "light_task_scheduler.django"

    def ready(self) -> None:
        checks.register(check_relay, checks.Tags.database)
