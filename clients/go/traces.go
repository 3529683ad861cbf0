package lts

import (
	"context"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"light-task-scheduler/lts/ltspb"
)

// injectTrace gives a job the trace of its submitter, unless it has its own.
func injectTrace(ctx context.Context, job *ltspb.Job) {
	if job.TraceParent == "" {
		headers := propagation.MapCarrier{}
		propagation.TraceContext{}.Inject(ctx, headers)
		job.TraceParent, job.TraceState = headers["traceparent"], headers["tracestate"]
	}
}

// withTrace returns a context with the trace of a job, or with none. It never keeps that of the worker's start.
func withTrace(ctx context.Context, job *ltspb.Job) context.Context {
	ctx = trace.ContextWithSpanContext(ctx, trace.SpanContext{})
	headers := propagation.MapCarrier{"traceparent": job.TraceParent, "tracestate": job.TraceState}
	traced := propagation.TraceContext{}.Extract(ctx, headers)
	if trace.SpanContextFromContext(traced).TraceState().Get("lts") == "link" {
		return ctx
	}
	return traced
}
