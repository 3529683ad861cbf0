"""Registers the system checks of the app."""

from django.apps import AppConfig
from django.core import checks

from .outbox import check_relay, check_transaction_mode


class LtsConfig(AppConfig):
    name = "light_task_scheduler.django"

    def ready(self) -> None:
        checks.register(check_relay, checks.Tags.database)
        checks.register(check_transaction_mode)
