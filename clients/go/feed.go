package lts

import (
	"context"
	"encoding/json"
	"iter"
	"strings"

	"light-task-scheduler/lts/internal/ltspb"
)

// feedWaitMs is the longest wait that ReadFeed takes.
const feedWaitMs = 10_000

// FeedKind is the kind of a FeedItem.
type FeedKind string

// The kinds of the items of a feed.
const (
	// FeedValue is a value that the handler has emitted.
	FeedValue FeedKind = "value"
	// FeedBegin says that an attempt, or a try of a step, starts or starts over. Discard the earlier values with its Step.
	FeedBegin FeedKind = "begin"
	// FeedEnd is the last item.
	FeedEnd FeedKind = "end"
)

// FeedItem is an item of a run's feed. Its JSON is that of the server-sent events of the gateway.
type FeedItem struct {
	Kind FeedKind `json:"kind"`
	// Cursor is the place of the item, for the argument after of Client.Feed.
	Cursor  string `json:"cursor"`
	Attempt int    `json:"attempt,omitzero"`
	// Step is the name of the durable step. It is empty outside of steps.
	Step  string          `json:"step"`
	Value json.RawMessage `json:"value,omitzero"`
	// State is the final state of the run, in the last item.
	State State `json:"state,omitzero"`
	// Message is the first line of the error of a failed or lost run, in the last item.
	Message string `json:"message,omitzero"`
}

// Decode returns the value from its JSON.
func (i FeedItem) Decode[T any]() (value T, err error) {
	err = decode(i.Value, &value)
	return value, err
}

// Feed yields what a run emits, in order and each item once, from its start or after a cursor. The last item is its end.
// It also works after the run has ended, and waits through outages. An error ends it.
func (c *Client) Feed(ctx context.Context, run AnyRun, after string) iter.Seq2[FeedItem, error] {
	return func(yield func(FeedItem, error) bool) {
		var status RunStatus
		err := throughOutages(ctx, func() (err error) {
			status, err = c.Status(ctx, run)
			return err
		})
		request := &ltspb.ReadFeedRequest{InstanceId: status.RunID, After: strings.ToValidUTF8(after, "?"), Wait: feedWaitMs}
		for page := (&ltspb.ReadFeedResponse{}); err == nil && !page.Ended; {
			page, err = c.readFeed(ctx, request)
			request.NodeGroup = page.GetNodeGroup()
			for _, item := range page.GetItems() {
				if request.After = item.Cursor; !yield(feedItemOf(item), nil) {
					return
				}
			}
		}
		if err != nil {
			yield(FeedItem{}, err)
		}
	}
}

// readFeed uses the connection of the waits, so that no lease and no submit queues behind it.
func (c *Client) readFeed(ctx context.Context, request *ltspb.ReadFeedRequest) (*ltspb.ReadFeedResponse, error) {
	for failures := 0; ; failures++ {
		tryCtx, cancel := context.WithTimeout(ctx, callTimeout)
		index, page := c.current.Load(), &ltspb.ReadFeedResponse{}
		err := c.invoke(tryCtx, index, c.gateways[index].waits, "/lts.v1.JobService/ReadFeed", request, page)
		if cancel(); !isTransient(err) {
			return page, err
		}
		if !pause(ctx, retryPause(failures)) {
			return nil, context.Cause(ctx)
		}
	}
}

func feedItemOf(item *ltspb.FeedItem) FeedItem {
	converted := FeedItem{Kind: FeedBegin, Cursor: item.Cursor, Attempt: int(item.Attempt), Step: item.Step}
	switch item.Kind {
	case ltspb.FeedItemKind_FEED_ITEM_KIND_VALUE:
		converted.Kind, converted.Value = FeedValue, json.RawMessage(item.Json)
	case ltspb.FeedItemKind_FEED_ITEM_KIND_END:
		converted.Kind, converted.State = FeedEnd, stateOf(item.State)
		converted.Message = item.Message
	}
	return converted
}
