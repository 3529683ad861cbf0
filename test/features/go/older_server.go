// Prints what the newer calls do on an older server. Argument: the address of its gateway.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"light-task-scheduler/lts"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Second)
	defer cancel()
	client, err := lts.NewClient(os.Args[1], lts.ClientOptions{})
	if err != nil {
		panic(err)
	}
	note := lts.Define[string]("older", "note")
	schedule := note.Schedule("tick", "", lts.Every(time.Hour))
	fmt.Println(client.PutSchedule(ctx, schedule))
	_, err = client.ApplySchedules(ctx, lts.ApplyOptions{Owner: "go", Revision: 1, KeepEdits: true}, schedule)
	fmt.Println(err)
	runs, err := client.SubmitMany(ctx, []lts.NewJob{note.Job("a", lts.Debounce(time.Hour), lts.TaskID("a"))})
	fmt.Println(err)
	status, err := client.Status(ctx, runs[0])
	fmt.Println(status.State, err)
}
