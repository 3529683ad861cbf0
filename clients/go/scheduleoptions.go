package lts

import (
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// Cron sets the times of a schedule, in a zone such as "Europe/Berlin".
func Cron(expression, zone string) Option {
	return setting(func(j *ltspb.Job) { j.CronExpression, j.TimeZone = expression, zone })
}

// Every sets the interval of a schedule.
func Every(interval time.Duration) Option {
	return setting(func(j *ltspb.Job) { j.RepeatInterval, j.RepeatCount = milliseconds(interval), -1 })
}

// FixedDelay is Every with an interval that counts from the end of each run.
func FixedDelay(interval time.Duration) Option {
	return setting(func(j *ltspb.Job) {
		Every(interval).set(j)
		j.RepeatMode = ltspb.RepeatMode_REPEAT_MODE_FIXED_DELAY
	})
}

// StartTime keeps a schedule from firing before this time.
func StartTime(start time.Time) Option {
	return setting(func(j *ltspb.Job) { j.StartTime = millisecondsOf(start) })
}

// EndTime keeps a schedule from firing after this time.
func EndTime(end time.Time) Option {
	return setting(func(j *ltspb.Job) { j.EndTime = millisecondsOf(end) })
}

// OverlapStrategy is what a schedule does if its last run has not ended.
type OverlapStrategy int32

// The strategies for Overlap. The default is DiscardLater, or Serial with DataPeriod.
const (
	DiscardLater = OverlapStrategy(ltspb.BlockingStrategy_BLOCKING_STRATEGY_DISCARD_LATER)
	Serial       = OverlapStrategy(ltspb.BlockingStrategy_BLOCKING_STRATEGY_SERIAL)
	CoverEarly   = OverlapStrategy(ltspb.BlockingStrategy_BLOCKING_STRATEGY_COVER_EARLY)
	Concurrent   = OverlapStrategy(ltspb.BlockingStrategy_BLOCKING_STRATEGY_CONCURRENT)
)

// Overlap chooses what a schedule does if its last run has not ended.
func Overlap(strategy OverlapStrategy) Option {
	return setting(func(j *ltspb.Job) {
		j.BlockingPolicy = &ltspb.BlockingPolicy{Strategy: ltspb.BlockingStrategy(strategy)}
		j.RelyOnPrevCycle = new(strategy != Concurrent)
	})
}

// MisfireAction says which of the times run that a schedule has missed during an outage.
type MisfireAction int32

// The actions for Misfire. The default is FireOnce.
const (
	SkipMissed = MisfireAction(ltspb.MisfireAction_MISFIRE_ACTION_SKIP)
	FireOnce   = MisfireAction(ltspb.MisfireAction_MISFIRE_ACTION_FIRE_ONCE)
	FireAll    = MisfireAction(ltspb.MisfireAction_MISFIRE_ACTION_FIRE_ALL)
)

// Misfire chooses which missed times of a schedule run.
func Misfire(action MisfireAction) Option {
	return setting(func(j *ltspb.Job) { j.MisfirePolicy = &ltspb.MisfirePolicy{Action: ltspb.MisfireAction(action)} })
}

// PeriodUnit is the length of the period whose data a run processes.
type PeriodUnit int32

// The units for DataPeriod. Weeks begin on Monday.
const (
	Hour  = PeriodUnit(ltspb.PeriodUnit_PERIOD_UNIT_HOUR)
	Day   = PeriodUnit(ltspb.PeriodUnit_PERIOD_UNIT_DAY)
	Week  = PeriodUnit(ltspb.PeriodUnit_PERIOD_UNIT_WEEK)
	Month = PeriodUnit(ltspb.PeriodUnit_PERIOD_UNIT_MONTH)
)

// DataPeriod gives each run the unit before that of its scheduled time as Attempt.Period, in the zone of Cron.
func DataPeriod(unit PeriodUnit) Option {
	return setting(func(j *ltspb.Job) { j.DataPeriod = &ltspb.DataPeriod{Unit: ltspb.PeriodUnit(unit)} })
}

// CalendarShift is what a schedule does with a time on a closed day.
type CalendarShift int32

// The shifts for Calendar.
const (
	SkipClosedDay   = CalendarShift(ltspb.CalendarShift_CALENDAR_SHIFT_SKIP)
	NextOpenDay     = CalendarShift(ltspb.CalendarShift_CALENDAR_SHIFT_NEXT)
	PreviousOpenDay = CalendarShift(ltspb.CalendarShift_CALENDAR_SHIFT_PREVIOUS)
)

// Calendar lets a schedule fire only on the open days of a calendar, which must exist.
func Calendar(name string, shift CalendarShift) Option {
	return setting(func(j *ltspb.Job) { j.Calendar = &ltspb.CalendarUse{Name: name, Shift: ltspb.CalendarShift(shift)} })
}
