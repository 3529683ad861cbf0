"""Checks the spans of attempts with the SDK of OpenTelemetry. Its arguments are a URL, the kind of slots and a file."""

import json
import sys
import threading

from opentelemetry import baggage, context, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, ConsoleSpanExporter

from light_task_scheduler import App, Client, Sleep, current_job

url, kind, path = sys.argv[1:]
provider = TracerProvider()
exporter = ConsoleSpanExporter(out=open(path, "a"), formatter=lambda span: span.to_json(indent=None) + "\n")
# Only the end of the worker exports them.
provider.add_span_processor(BatchSpanProcessor(exporter, schedule_delay_millis=3_600_000))
trace.set_tracer_provider(provider)
app = App(Client(url), f"spans-{kind}")


@app.job("tenant")
async def tenant() -> str:
    with trace.get_tracer("shop").start_as_current_span("query"):
        return str(baggage.get_baggage("tenant"))


@app.job("order", retries=1, retry_delay="1ms")
def order() -> str:
    if current_job().attempt < 3:
        raise Sleep("1ms") if current_job().attempt == 1 else ValueError("down\nfor an hour")
    return current_job().run_part(tenant.part("tenant"))


token = context.attach(baggage.set_baggage("tenant", "客户,7"))
with trace.get_tracer("shop").start_as_current_span("request"):
    traced = order.submit()
context.detach(token)
provider.force_flush()
worker, results = app.worker(**{kind: 2}), []


def read_results() -> None:
    try:
        results.extend([traced.result(), tenant.using(task_id="alone").submit().result(), traced.retry().result()])
    finally:
        worker.stop()


threading.Thread(target=read_results, name="lts-test").start()
worker.run()
assert results == ["客户,7", "None", "客户,7"], results

with open(path) as lines:
    spans = [json.loads(line) for line in lines]


def children(parent: dict) -> list[dict]:
    found = [span for span in spans if span["parent_id"] == parent["context"]["span_id"]]
    return sorted(found, key=lambda span: span["start_time"])


request = spans[0]
slept, failed, succeeded = children(request)
assert [each["attributes"]["lts.outcome"] for each in (slept, failed, succeeded)] == ["SLEEPS", "EXCEPTION", "SUCCESS"]
assert slept["status"] == succeeded["status"] == {"status_code": "UNSET"}
assert failed["status"] == {"status_code": "ERROR", "description": "ValueError: down"}
assert (failed["name"], failed["kind"]) == (f"process {app.group}", "SpanKind.CONSUMER")
expected = {"messaging.message.id": traced.instance_id, "lts.type": "order", "lts.attempt": 2}
assert failed["attributes"].items() >= expected.items()
[part] = children(succeeded)
assert [span["name"] for span in children(part)] == ["query"]

roots = [span for span in spans[1:] if span["parent_id"] is None]
links = sorted([link["context"]["span_id"] for link in span["links"]] for span in roots)
assert links == [[]] + 3 * [[request["context"]["span_id"]]], links
print("checked")
