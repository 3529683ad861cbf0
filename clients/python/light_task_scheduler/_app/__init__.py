"""Typed jobs, on top of Client and Worker."""
