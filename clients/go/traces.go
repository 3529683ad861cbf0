package lts

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"light-task-scheduler/lts/internal/ltspb"
)

const maxStatusBytes = 200

// w3c is the form of the context in a job, whichever propagator the application uses.
var w3c = propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{})

// injectTrace gives a job the trace and the baggage of its submitter, unless it has its own.
func injectTrace(ctx context.Context, job *ltspb.Job) {
	headers := propagation.MapCarrier{}
	w3c.Inject(ctx, headers)
	job.Baggage = cmp.Or(job.Baggage, headers["baggage"])
	if job.TraceParent == "" {
		job.TraceParent, job.TraceState = headers["traceparent"], headers["tracestate"]
	}
}

func startSpan(ctx context.Context, operation, group string, options ...trace.SpanStartOption) (context.Context, trace.Span) {
	tracer := otel.Tracer("light-task-scheduler", trace.WithInstrumentationVersion(Version))
	return tracer.Start(ctx, strings.TrimSpace(operation+" "+group), append(options, trace.WithAttributes(
		attribute.String("messaging.system", "lts"), attribute.String("messaging.destination.name", group),
		attribute.String("messaging.operation.name", operation), attribute.String("messaging.operation.type", operation),
	))...)
}

// startSendSpan starts the span of a submit. Jobs of several groups have none in its name.
func startSendSpan(ctx context.Context, jobs ...*ltspb.Job) (context.Context, trace.Span) {
	group, subject := "", attribute.Int("messaging.batch.message_count", len(jobs))
	for at, job := range jobs {
		if at > 0 && job.GetNodeGroup() != group {
			group = ""
			break
		}
		group = job.GetNodeGroup()
	}
	if len(jobs) == 1 {
		subject = attribute.String("lts.task_id", jobs[0].GetTaskId())
	}
	return startSpan(ctx, "send", group, trace.WithSpanKind(trace.SpanKindProducer), trace.WithAttributes(subject))
}

// endSendSpan ends the span of a submit. The id is empty for many jobs.
func endSendSpan(span trace.Span, id string, err error) {
	if id != "" {
		span.SetAttributes(attribute.String("messaging.message.id", id))
	}
	if err != nil {
		refusal, _ := errors.AsType[*Error](err)
		failSpan(span, cmp.Or(refusal, &Error{Reason: "_OTHER"}).Reason, err.Error())
	}
	span.End()
}

// startAttemptSpan returns a context with the span and the baggage of an attempt, and never those of the worker's start.
func startAttemptSpan(ctx context.Context, task *ltspb.Task) (context.Context, trace.Span) {
	job := task.Job
	ctx = trace.ContextWithSpanContext(baggage.ContextWithoutBaggage(ctx), trace.SpanContext{})
	if job.TraceParent != "" || job.Baggage != "" {
		ctx = w3c.Extract(ctx, propagation.MapCarrier{"traceparent": job.TraceParent, "tracestate": job.TraceState, "baggage": job.Baggage})
	}
	submit := trace.SpanContextFromContext(ctx)
	if submit.TraceState().Get("lts") == "link" {
		ctx, submit = trace.ContextWithSpanContext(ctx, trace.SpanContext{}), submit.WithTraceState(trace.TraceState{})
	}
	return startSpan(ctx, "process", job.NodeGroup,
		trace.WithSpanKind(trace.SpanKindConsumer), trace.WithLinks(trace.Link{SpanContext: submit}),
		trace.WithAttributes(
			attribute.String("messaging.message.id", task.InstanceId), attribute.String("lts.task_id", job.TaskId),
			attribute.String("lts.type", cmp.Or(job.Type, "default")), attribute.Int("lts.attempt", int(task.Attempt)),
		))
}

// endAttemptSpan does nothing for a span that has ended.
func endAttemptSpan(span trace.Span, end *ltspb.EndTaskRequest) {
	if !span.IsRecording() {
		return
	}
	outcome := strings.TrimPrefix(end.Outcome.String(), "ATTEMPT_OUTCOME_")
	if end.GetEndCause() == ltspb.EndCause_END_CAUSE_TIMED_OUT {
		outcome = "TIMED_OUT"
	}
	span.SetAttributes(attribute.String("lts.outcome", outcome))
	if isFailure(end) {
		failSpan(span, outcome, end.Message)
	}
	span.End()
}

// failSpan keeps only the first line of the message, because further ones have stacks.
func failSpan(span trace.Span, errorType, message string) {
	line, _, _ := strings.Cut(message, "\n")
	span.SetAttributes(attribute.String("error.type", errorType))
	span.SetStatus(codes.Error, sendable(line, maxStatusBytes))
}
