package lts

import (
	"context"
	"database/sql"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"

	"light-task-scheduler/lts/internal/testclock"
)

// Dialect is the kind of a database, which decides how a statement names its parameters.
type Dialect int

// The databases that can have the table lts_submit. MySQL also stands for MariaDB.
const (
	Postgres Dialect = iota
	MySQL
	SQLite
)

func (d Dialect) insert() string {
	if d == Postgres {
		return "INSERT INTO lts_submit (node_group, job) VALUES ($1, $2)"
	}
	return "INSERT INTO lts_submit (node_group, job) VALUES (?, ?)"
}

// Tx inserts a row into the table lts_submit, in a transaction of the application. Pgx and SQL return one.
type Tx func(ctx context.Context, nodeGroup, job string) error

// Pgx adapts a pgx.Tx for SubmitTx.
func Pgx[Tag any](tx interface {
	Exec(context.Context, string, ...any) (Tag, error)
}) Tx {
	return func(ctx context.Context, nodeGroup, job string) error {
		_, err := tx.Exec(ctx, Postgres.insert(), nodeGroup, job)
		return err
	}
}

// SQL adapts a *sql.Tx for SubmitTx.
func SQL(tx interface {
	ExecContext(context.Context, string, ...any) (sql.Result, error)
}, dialect Dialect) Tx {
	return func(ctx context.Context, nodeGroup, job string) error {
		_, err := tx.ExecContext(ctx, dialect.insert(), nodeGroup, job)
		return err
	}
}

// SubmitTx inserts the job in a transaction, without a call to the scheduler. A relay submits it after the commit.
// An invalid payload or name is an error here. After a rollback, Client.Wait for the run lasts until its context ends.
func (t JobType[T]) SubmitTx(ctx context.Context, tx Tx, payload T, options ...Option) (_ Run, err error) {
	job, err := t.job(payload, options)
	if err != nil {
		return Run{}, err
	}
	ctx, span := startSendSpan(ctx, job)
	defer func() { endSendSpan(span, job.InstanceId, err) }()
	run := prepareSubmit(ctx, job, testclock.Now(testclock.Outbox))
	mendedJob, err := withValidText(job)
	if err != nil {
		return Run{}, err
	}
	if err := checkJob(job); err != nil {
		return Run{}, err
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(mendedJob)
	if err != nil {
		return Run{}, err
	}
	if err := tx(ctx, job.NodeGroup, string(text)); err != nil {
		return Run{}, fmt.Errorf("lts: the insert into lts_submit has failed: %w", err)
	}
	run.isOnItsWay = true
	return run, nil
}
