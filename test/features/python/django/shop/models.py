from django.db import connection, models


def backend_pid():
    if connection.vendor != "postgresql":
        return 0
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_backend_pid()")
        return cursor.fetchone()[0]


class Invoice(models.Model):
    """Remembers the connection that has written it."""

    order = models.IntegerField()
    backend = models.IntegerField(default=backend_pid)


class Page(models.Model):
    run = models.TextField()
    number = models.IntegerField()
