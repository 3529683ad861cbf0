package typed

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"light-task-scheduler/lts"
)

func TestScheduleOfAUser(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	s.StartWorker(s.worker)
	daily := lts.Cron("0 8 * * *", "Europe/Berlin")
	check(s.client.PutSchedule(ctx, Note.Schedule("digest", "a", daily)))
	equal(t, must(s.client.GetSchedule(ctx, "shop", "digest")).NextTime.UTC(), newYear.Add(7*time.Hour))
	s.Advance(2 * day)
	check(s.client.SuspendSchedule(ctx, "shop", "digest"))
	check(s.client.PutSchedule(ctx, Note.Schedule("digest", "b", daily)))
	s.Advance(2 * day)
	equal(t, s.effects(), list("a", "a"))
	equal(t, must(s.client.GetSchedule(ctx, "shop", "digest")).Suspended, true)
	equal(t, resultOf[string](t, s, must(s.client.TriggerSchedule(ctx, "shop", "digest"))), "b")
	check(s.client.ResumeSchedule(ctx, "shop", "digest"))
	s.Advance(day)
	check(s.client.DeleteSchedule(ctx, "shop", "digest"))
	s.Advance(2 * day)
	equal(t, s.effects(), list("b", "b"))
	_, err := s.client.GetSchedule(ctx, "shop", "digest")
	equal(t, errors.Is(err, lts.ErrNotFound), true)
	equal(t, errors.Is(s.client.SuspendSchedule(ctx, "shop", "digest"), lts.ErrNotFound), true)
}

func TestKeepEditsAndOverlap(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	long := lts.Define[string]("shop", "long")
	long.Handle(s.worker, func(_ context.Context, job *lts.Job[string]) error {
		s.note(job.Payload)
		return lts.Sleep(day)
	})
	s.StartWorker(s.worker)
	apply := func(revision int64, keepEdits any) {
		options := lts.ApplyOptions{Owner: "shop", Revision: revision, KeepEdits: keepEdits}
		must(s.client.ApplySchedules(ctx, options, long.Schedule("long", "tick", lts.Cron("0 8 * * *", ""), lts.Overlap(lts.Concurrent))))
	}
	apply(1, true)
	edit := exec.Command(os.Getenv("LTS_BIN"), "schedule", "update", "--task-id", "long", "--group", "shop", "--cron", "30 * * * *", "--target", s.Address)
	if output, err := edit.CombinedOutput(); err != nil {
		t.Fatal(string(output))
	}
	apply(2, nil)
	s.Advance(3 * time.Hour)
	equal(t, len(s.effects()), 3)
	apply(3, false)
	s.Advance(3 * time.Hour)
	equal(t, len(s.effects()), 0)
}

func TestLimits(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	check(s.client.SetGroupLimits(ctx, "shop", lts.GroupLimits{KeyStartsPerSecond: 0.1}))
	check(s.client.SetKeyLimits(ctx, "shop", "big", lts.KeyLimits{StartsPerSecond: 100}))
	check(s.client.SetKeyLimits(ctx, "shop", "paused", lts.KeyLimits{Paused: new(true)}))
	s.StartWorker(s.worker)
	for range 3 {
		for _, key := range list("small", "big", "paused") {
			must(Note.Submit(ctx, s.client, key, lts.LimitKey(key)))
		}
	}
	s.Advance(15 * time.Second)
	equal(t, s.sortedEffects(), list("big", "big", "big", "small", "small"))
	check(s.client.SetGroupLimits(ctx, "shop", lts.GroupLimits{KeyStartsPerSecond: lts.NoLimit}))
	check(s.client.SetKeyLimits(ctx, "shop", "paused", lts.KeyLimits{Paused: new(false)}))
	s.Settle()
	equal(t, s.sortedEffects(), list("paused", "paused", "paused", "small"))
}
