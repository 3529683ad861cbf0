// Submits one job in a transaction that rolls back and one in a transaction that commits, and runs what arrives.
// The arguments are the driver, its data source and the gateway.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"os"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	"light-task-scheduler/lts"
)

func main() {
	ctx := context.Background()
	dialect := map[string]lts.Dialect{"pgx": lts.Postgres, "mysql": lts.MySQL}[os.Args[1]]
	db := must(sql.Open(os.Args[1], os.Args[2]))
	client := must(lts.NewClient(os.Args[3], lts.ClientOptions{}))
	note := lts.Define[string]("notes", "note")

	tx := must(db.Begin())
	must(note.SubmitTx(ctx, lts.SQL(tx, dialect), "rolled back"))
	must(0, tx.Rollback())
	tx = must(db.Begin())
	run := must(note.SubmitTx(ctx, lts.SQL(tx, dialect), "committed", lts.TaskID("订单😀")))
	must(0, tx.Commit())

	worker := lts.NewWorker(client, "notes", lts.WorkerOptions{Slots: 1})
	note.Handle(worker, func(_ context.Context, job *lts.Job[string]) error {
		fmt.Println("ran", job.TaskID, job.Payload)
		return nil
	})
	go worker.Run(ctx)
	must(0, client.Wait(ctx, run))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
