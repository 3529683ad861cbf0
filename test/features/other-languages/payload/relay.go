// Passes each payment on to Node.js.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"time"

	"light-task-scheduler/lts"
)

type payment struct {
	Total json.Number `json:"total,string"`
	At    time.Time   `json:"at"`
}

func main() {
	client, err := lts.NewClient(os.Args[1], lts.ClientOptions{})
	if err != nil {
		log.Fatal(err)
	}
	worker := lts.NewWorker(client, "go", lts.WorkerOptions{})
	lts.Define[payment]("go", "pay").Handle(worker, func(ctx context.Context, job *lts.Job[payment]) error {
		_, err := lts.Define[payment]("node", "pay").Submit(ctx, client, job.Payload)
		return err
	})
	log.Fatal(worker.Run(context.Background()))
}
