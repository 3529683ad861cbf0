"""The Django app. Its backend for django.tasks and its command lts_worker need Django 6."""
