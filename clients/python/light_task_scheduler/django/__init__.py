"""The Django app with the backend for django.tasks and the command lts_worker. Needs Django 6."""
