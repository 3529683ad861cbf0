package lts

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/testclock"
)

const (
	callTimeout   = 30 * time.Second
	maxRetryPause = 2 * time.Second
)

// ClientOptions are the settings of a Client. The zero value connects without TLS.
type ClientOptions struct {
	// Access is a folder made by "lts token create". A token that is renewed in place takes effect at once.
	Access string
	// TLS replaces the certificates of Access.
	TLS *tls.Config
	// Token replaces the token of Access. It is called for each request, and needs TLS.
	Token func(context.Context) (string, error)
	// Logger gets the records of the library and of Attempt.Logger. The default is slog.Default().
	Logger *slog.Logger
}

// Client calls one gateway, and turns to the next when that fails. It is safe for concurrent use.
// Calls are repeated after transient errors until their context ends, or for 30 s if it has no deadline.
type Client struct {
	gateways []gateway
	current  atomic.Int64
	isClosed atomic.Bool
	log      *slog.Logger
	ends     *endWatcher
}

// gateway has two connections, so that the calls of Client.Wait never queue before a submit or a lease.
type gateway struct {
	address      string
	calls, waits *grpc.ClientConn
	// isChecked is true once the gateway has passed checkProtocol.
	isChecked *atomic.Bool
}

func newGateway(address string, dial []grpc.DialOption) (g gateway, err error) {
	// This scheme looks the host up at each dial. The default one pauses for up to two minutes after failed lookups.
	target := (&url.URL{Scheme: "passthrough", Path: "/" + address}).String()
	g.address, g.isChecked = address, &atomic.Bool{}
	if g.calls, err = grpc.NewClient(target, dial...); err != nil {
		return g, err
	}
	if g.waits, err = grpc.NewClient(target, dial...); err != nil {
		return g, errors.Join(err, g.calls.Close())
	}
	return g, nil
}

// NewClient takes the host:port of a gateway, or several with commas between them. It connects at the first call.
func NewClient(gateways string, options ClientOptions) (*Client, error) {
	dial, err := options.credentials()
	if err != nil {
		return nil, fmt.Errorf("lts: %w", err)
	}
	// The default pauses of gRPC grow to two minutes, which is longer than a lease.
	pauses := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, Jitter: 0.2, MaxDelay: maxRetryPause}
	dial = append(dial,
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: pauses, MinConnectTimeout: 10 * time.Second}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 10 * time.Second}),
		grpc.WithDisableServiceConfig(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(128<<20)))
	c := &Client{log: cmp.Or(options.Logger, slog.Default())}
	c.ends = newEndWatcher(c)
	for address := range strings.SplitSeq(strings.ReplaceAll(gateways, " ", ""), ",") {
		if _, _, err := net.SplitHostPort(address); err != nil || strings.Contains(address, "/") {
			return nil, errors.Join(fmt.Errorf("lts: %q is not the host:port of a gateway", address), c.Close())
		}
		gateway, err := newGateway(address, dial)
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		c.gateways = append(c.gateways, gateway)
	}
	return c, nil
}

// Close ends the connections. Call it after Worker.Run and ReceiveResults have returned.
func (c *Client) Close() (err error) {
	c.isClosed.Store(true)
	for _, gateway := range c.gateways {
		err = errors.Join(err, gateway.calls.Close(), gateway.waits.Close())
	}
	return err
}

// now returns the time of day, which with a test server is the time of the test.
func (c *Client) now() time.Time { return testclock.Now(c.gateways[0].address) }

// try makes a call once.
func (c *Client) try(
	ctx context.Context, timeout time.Duration, method string, request, reply proto.Message, options ...grpc.CallOption,
) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	index := c.current.Load()
	return c.invoke(ctx, index, c.gateways[index].calls, method, request, reply, options...)
}

// invoke makes a call on one of the connections of the gateway with this index.
func (c *Client) invoke(
	ctx context.Context, index int64, on *grpc.ClientConn, method string, request, reply proto.Message, options ...grpc.CallOption,
) error {
	if err := c.checkProtocol(ctx, index, on); err != nil {
		return err
	}
	var trailer metadata.MD
	if err := on.Invoke(ctx, method, request, reply, append(options, grpc.Trailer(&trailer))...); err != nil {
		return c.failed(index, err, trailer)
	}
	return nil
}

// failed converts the error of a gateway, and turns to the next one if it is transient.
func (c *Client) failed(index int64, cause error, trailer metadata.MD) error {
	if c.isClosed.Load() {
		return errors.New("lts: the client is closed")
	}
	err := errorOf(c.gateways[index].address, cause, trailer)
	if err.Transient {
		c.turnFrom(index)
	}
	return err
}

// saysAlone reports whether the headers of a reply say that the only JobTracker runs behind this client's only address.
func (c *Client) saysAlone(header metadata.MD) bool {
	ports := header.Get("lts-alone")
	return len(c.gateways) == 1 && len(ports) == 1 && strings.HasSuffix(c.gateways[0].address, ":"+ports[0])
}

func (c *Client) turnFrom(index int64) {
	c.current.CompareAndSwap(index, (index+1)%int64(len(c.gateways)))
}

// call repeats an idempotent call after transient errors.
func (c *Client) call(ctx context.Context, method string, request, reply proto.Message) error {
	request, err := withValidText(request)
	if err != nil {
		return err
	}
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(callTimeout)
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	// A gateway that hangs must leave time for another.
	timeout := min(time.Until(deadline), callTimeout) / time.Duration(min(len(c.gateways), 2))
	for failures := 0; ; failures++ {
		err := c.try(ctx, timeout, method, request, reply)
		if !isTransient(err) {
			return err
		}
		if !pause(ctx, retryPause(failures)) {
			return fmt.Errorf("%w (%w)", err, ctx.Err())
		}
	}
}

// throughOutages repeats a call of Client.call after transient errors, until the context ends.
func throughOutages(ctx context.Context, call func() error) error {
	for {
		if err := call(); !isTransient(err) || ctx.Err() != nil {
			return err
		}
	}
}

func retryPause(failures int) time.Duration {
	half := min(50*time.Millisecond<<min(failures, 6), maxRetryPause) / 2
	return half + rand.N(half)
}

// pause sleeps, and reports whether the context is still alive.
func pause(ctx context.Context, length time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(length):
	}
	return ctx.Err() == nil
}
