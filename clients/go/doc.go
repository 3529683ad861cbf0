// Package lts is the client and the worker of LTS over gRPC.
//
//	var Mail = lts.Define[Order]("shop", "mail", lts.Retries(3))
//
//	run, err := Mail.Submit(ctx, client, order)
//
//	worker := lts.NewWorker(client, "shop", lts.WorkerOptions{})
//	Mail.Handle(worker, func(ctx context.Context, job *lts.Job[Order]) error { return send(ctx, job.Payload) })
//	err = worker.Run(ctx)
package lts

// Version is the release of this module.
const Version = "0.26.0"
