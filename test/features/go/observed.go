// Runs a job that sleeps and then fails, with the SDKs of OpenTelemetry and Sentry. It prints what these have got.
// The argument is the gateway.
package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"time"

	"github.com/getsentry/sentry-go"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/baggage"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"light-task-scheduler/lts"
)

type declinedError struct{ tenant string }

func (e declinedError) Error() string { return "declined for " + e.tenant }

func main() {
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		fmt.Printf("%s\n", must(io.ReadAll(request.Body)))
	}))
	must(0, sentry.Init(sentry.ClientOptions{Dsn: strings.Replace(endpoint.URL, "//", "//key@", 1) + "/1"}))
	spans := tracetest.NewSpanRecorder()
	otel.SetTracerProvider(sdk.NewTracerProvider(sdk.WithSpanProcessor(spans)))

	client := must(lts.NewClient(os.Args[1], lts.ClientOptions{}))
	var options lts.WorkerOptions
	options.OnError = func(_ context.Context, _ *lts.Attempt, err error) { sentry.CaptureException(err) }
	worker := lts.NewWorker(client, "shop", options)
	charge := lts.Define[int]("shop", "charge")
	charge.Handle(worker, func(ctx context.Context, job *lts.Job[int]) error {
		if job.Number == 1 {
			return lts.Sleep(time.Millisecond)
		}
		return lts.DoNotRetry(declinedError{baggage.FromContext(ctx).Member("tenant").Value()})
	})
	go worker.Run(context.Background())

	ctx := baggage.ContextWithBaggage(context.Background(), must(baggage.New(must(baggage.NewMemberRaw("tenant", "客户 7")))))
	ctx, request := otel.Tracer("shop").Start(ctx, "request")
	_ = client.Wait(ctx, must(charge.Submit(ctx, client, 7)))
	sentry.Flush(time.Minute)
	names := map[string]string{request.SpanContext().SpanID().String(): "request"}
	for _, span := range spans.Started() {
		names[span.SpanContext().SpanID().String()] = span.Name()
	}
	for _, span := range spans.Ended() {
		fmt.Printf("span %s > %s: %v\n", names[span.Parent().SpanID().String()], span.Name(), span.Status().Code)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
