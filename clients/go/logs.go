package lts

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// runLog is a slog.Handler that writes lines of the form "message key=value" to the log of a run.
type runLog struct {
	send   func(*ltspb.LogLine)
	prefix string
	pairs  []string
}

func (runLog) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (l runLog) WithGroup(name string) slog.Handler {
	l.prefix += name + "."
	return l
}

func (l runLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	l.pairs = appendPairs(slices.Clip(l.pairs), l.prefix, attrs...)
	return l
}

func (l runLog) Handle(_ context.Context, record slog.Record) error {
	words := append([]string{record.Message}, l.pairs...)
	words = appendPairs(words, l.prefix, slices.Collect(record.Attrs)...)
	level := ltspb.LogLevel_LOG_LEVEL_INFO
	if record.Level >= slog.LevelError {
		level = ltspb.LogLevel_LOG_LEVEL_ERROR
	} else if record.Level >= slog.LevelWarn {
		level = ltspb.LogLevel_LOG_LEVEL_WARN
	}
	l.send(&ltspb.LogLine{At: time.Now().UnixMilli(), Level: level, Text: sendable(strings.Join(words, " "), maxTextBytes)})
	return nil
}

func appendPairs(words []string, prefix string, attrs ...slog.Attr) []string {
	for _, attr := range attrs {
		if value := attr.Value.Resolve(); value.Kind() == slog.KindGroup {
			words = appendPairs(words, prefix+strings.TrimPrefix(attr.Key+".", "."), value.Group()...)
		} else if attr.Key != "" {
			words = append(words, prefix+attr.Key+"="+value.String())
		}
	}
	return words
}

// replayFilter drops the lines of a durable handler while it runs code that an earlier attempt has run.
type replayFilter struct {
	slog.Handler
	held *heldAttempt
}

func (f replayFilter) Enabled(ctx context.Context, level slog.Level) bool {
	run := f.held.attempt.durable.Load()
	return (run == nil || !run.IsReplaying()) && f.Handler.Enabled(ctx, level)
}

func (f replayFilter) WithGroup(name string) slog.Handler {
	return replayFilter{f.Handler.WithGroup(name), f.held}
}

func (f replayFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return replayFilter{f.Handler.WithAttrs(attrs), f.held}
}

// warner logs failed calls, at most one in 30 s.
type warner struct {
	log      *slog.Logger
	warnedAt time.Time
}

func (w *warner) warn(err error) {
	if time.Since(w.warnedAt) > 30*time.Second {
		w.warnedAt = time.Now()
		w.log.Warn("lts: a call has failed and will be repeated", "error", err)
	}
}
