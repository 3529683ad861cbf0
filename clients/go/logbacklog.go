package lts

import (
	"fmt"

	"light-task-scheduler/lts/internal/ltspb"
)

const (
	// oldestRoom and newestRoom limit the waiting lines of an attempt. A line takes 1 for each KiB that it begins.
	oldestRoom = 10_000
	newestRoom = 20_000
	// crowdedRoom replaces both while the lines of all attempts exceed maxWaitingBytes.
	crowdedRoom     = 100
	maxWaitingBytes = 64 << 20
	// lineBytes is the approximate memory of a line besides its text.
	lineBytes = 100
	// maxSpared warnings, and as many errors, stay of one gap.
	maxSpared = 1_000
)

// lineQueue is a list of log lines with their size.
type lineQueue struct {
	lines       []*ltspb.LogLine
	size, bytes int
}

func (q *lineQueue) push(line *ltspb.LogLine) {
	q.lines = append(q.lines, line)
	q.size += len(line.Text)/1024 + 1
	q.bytes += len(line.Text) + lineBytes
}

func (q *lineQueue) pop() *ltspb.LogLine {
	line := q.lines[0]
	q.lines[0], q.lines = nil, q.lines[1:]
	q.size -= len(line.Text)/1024 + 1
	q.bytes -= len(line.Text) + lineBytes
	return line
}

// logBacklog has the log lines of one attempt that the server has not taken yet. If too many wait, a gap opens between
// the oldest and the newest. Only the oldest are sent.
type logBacklog struct {
	// spared has the warnings and errors of the gap.
	oldest, spared, newest    lineQueue
	warnings, errors, dropped int
}

func (b *logBacklog) isEmpty() bool { return len(b.oldest.lines) == 0 }

func (b *logBacklog) bytes() int { return b.oldest.bytes + b.spared.bytes + b.newest.bytes }

func (b *logBacklog) add(line *ltspb.LogLine, isCrowded bool) {
	forOldest, forNewest := oldestRoom, newestRoom
	if isCrowded {
		forOldest, forNewest = crowdedRoom, crowdedRoom
	}
	if len(b.newest.lines) == 0 && b.oldest.size < forOldest {
		b.oldest.push(line)
		return
	}
	b.newest.push(line)
	for b.newest.size > forNewest {
		b.widenGap()
	}
}

func (b *logBacklog) widenGap() {
	switch line := b.newest.pop(); {
	case line.Level == ltspb.LogLevel_LOG_LEVEL_WARN && b.warnings < maxSpared:
		b.warnings++
		b.spared.push(line)
	case line.Level == ltspb.LogLevel_LOG_LEVEL_ERROR && b.errors < maxSpared:
		b.errors++
		b.spared.push(line)
	default:
		b.dropped++
	}
}

func (b *logBacklog) removeFirst(count int) {
	for range count {
		b.oldest.pop()
	}
	if b.isEmpty() {
		b.closeGap()
	}
}

func (b *logBacklog) closeGap() {
	next := b.spared
	if b.dropped > 0 {
		text := fmt.Sprintf("%d lines were dropped: they came faster than the worker could send them", b.dropped)
		next.push(&ltspb.LogLine{At: b.newest.lines[0].At, Level: ltspb.LogLevel_LOG_LEVEL_WARN, Text: text, Truncated: true})
	}
	for _, line := range b.newest.lines {
		next.push(line)
	}
	*b = logBacklog{oldest: next}
}

// Limits of a short log. They are low, so that a proxy never refuses a result for its lines.
const (
	maxShortLines = 32
	maxShortBytes = 2_048
)

// shortLog keeps the first lines of an attempt for a moment, so that those of a short one travel with its end.
type shortLog struct {
	lines    []*ltspb.LogLine
	bytes    int
	isClosed bool
}

// offer returns false if the line must go to the backlog.
func (l *shortLog) offer(line *ltspb.LogLine) bool {
	l.bytes += len(line.Text)
	if l.isClosed || l.bytes > maxShortBytes || len(l.lines) == maxShortLines {
		return false
	}
	l.lines = append(l.lines, line)
	return true
}

// close returns the lines, and takes no further ones.
func (l *shortLog) close() []*ltspb.LogLine {
	lines := l.lines
	*l = shortLog{isClosed: true}
	return lines
}
