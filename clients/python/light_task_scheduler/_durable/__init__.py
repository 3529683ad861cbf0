"""Durable steps. The JobTracker keeps the journal and decides about retries, limits and deadlines."""
