package lts

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"

	"light-task-scheduler/lts/internal/ltspb"
)

const (
	maxPayloadBytes = 1 << 20
	maxDuration     = 366 * 24 * time.Hour
	groupRule       = "1 to 64 of the characters A-Z a-z 0-9 . _ : -"
	durationRule    = "0 to 366 days, in milliseconds"
)

var (
	groupForm = regexp.MustCompile(`^[A-Za-z0-9._:-]{1,64}$`)
	keyForm   = regexp.MustCompile(`^[^\x00]{0,128}$`)
	idForm    = regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
)

// checkJob applies the scheduler's rules for names, sizes and durations to a job that the scheduler sees only after
// its transaction. The relay checks all other rules.
func checkJob(job *ltspb.Job) error {
	resultGroup := job.SubmitNodeGroup
	retryDelay := job.GetRetryPolicy().GetDelay()
	return cmp.Or(
		require(groupForm.MatchString(job.NodeGroup), "node_group", job.NodeGroup, groupRule),
		require(resultGroup == "" && !job.NeedFeedback || groupForm.MatchString(resultGroup), "submit_node_group", resultGroup, groupRule),
		require(idForm.MatchString(job.InstanceId), "instance_id", job.InstanceId, "a UUIDv7 in lower case, or use RequestID"),
		require(isTaskID(job.TaskId), "task_id", job.TaskId, "1 to 1,000 bytes without control characters, and without white space at the ends"),
		require(isShortText(job.Type), "type", job.Type, "a text of at most 128 characters without NUL"),
		require(keyForm.MatchString(job.LimitKey), "limit_key", job.LimitKey, "a text of 1 to 128 characters without NUL"),
		require(len(job.GetRequestId()) <= 256, "request_id", job.GetRequestId(), "a text of at most 256 bytes of UTF-8"),
		require(job.GetMaxRetryTimes() >= 0 && job.GetMaxRetryTimes() <= 1_000, "max_retry_times", job.GetMaxRetryTimes(), "0 to 1000"),
		require(isDuration(job.GetExecutionTimeout()), "execution_timeout", job.GetExecutionTimeout(), durationRule),
		require(isDuration(retryDelay), "retry_policy.delay", retryDelay, durationRule),
		require(len(job.Payload) <= maxPayloadBytes, "the size of the payload", len(job.Payload), "at most 1 MiB"),
	)
}

func require(isValid bool, field string, value any, rule string) error {
	if isValid {
		return nil
	}
	return &Error{Reason: "INVALID_ARGUMENT", Message: fmt.Sprintf("%s is %.100q; give %s", field, fmt.Sprint(value), rule)}
}

// isTaskID also accepts the empty text, for which the scheduler takes the id of the run.
func isTaskID(id string) bool {
	trimmed := strings.Trim(strings.TrimSpace(id), "\uFEFF")
	return len(id) <= 1_000 && id == trimmed && !strings.ContainsFunc(id, unicode.IsControl)
}

// isShortText counts the units of UTF-16, as the scheduler does.
func isShortText(text string) bool {
	return len(utf16.Encode([]rune(text))) <= 128 && !strings.Contains(text, "\x00")
}

func isDuration(ms int64) bool { return ms >= 0 && ms <= maxDuration.Milliseconds() }
