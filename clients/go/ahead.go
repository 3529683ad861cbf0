package lts

import (
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// aheadTask is a short task that the JobTracker has sent without a free slot.
type aheadTask struct {
	task              *ltspb.Task
	leasedAt, beginBy time.Time
}

// take begins the tasks of a reply that have a slot, and keeps the others for the next free slots.
func (s *session) take(reply *ltspb.ExchangeTasksResponse, leasedAt time.Time) {
	for _, task := range reply.Tasks {
		if task.BeginWithin == 0 {
			s.begin(task, leasedAt)
			continue
		}
		beginBy := time.Now().Add(time.Duration(task.BeginWithin) * time.Millisecond)
		s.ahead = append(s.ahead, aheadTask{task, leasedAt, beginBy})
	}
	s.advanceAhead(reply.Recall)
	if len(s.ahead) > 0 {
		time.AfterFunc(time.Until(s.ahead[len(s.ahead)-1].beginBy), func() { s.post(func() {}) })
	}
}

// advanceAhead begins waiting tasks in the slots that no open call has reserved, and returns those that must go back.
func (s *session) advanceAhead(isRecalled bool) {
	for ; len(s.ahead) > 0; s.ahead = s.ahead[1:] {
		switch first := s.ahead[0]; {
		case isRecalled || !time.Now().Before(first.beginBy) || s.isClosing():
			s.giveBack(s.newHeld(first.task, first.leasedAt))
		case len(s.running)-len(s.waiting)+s.asked < s.Slots:
			s.begin(first.task, first.leasedAt)
		default:
			return
		}
	}
}
