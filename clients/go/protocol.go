package lts

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"light-task-scheduler/lts/internal/ltspb"
)

// protocol is the number of the protocol that this module needs of a server.
const protocol = 1

// checkProtocol comes before each call and stream, so that an older server carries out none. It asks a gateway until that
// has once agreed.
func (c *Client) checkProtocol(ctx context.Context, index int64, on *grpc.ClientConn) error {
	target := c.gateways[index]
	if target.isChecked.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var trailer metadata.MD
	request, reply := &ltspb.CheckProtocolRequest{Protocol: protocol}, &ltspb.CheckProtocolResponse{}
	err := on.Invoke(ctx, "/lts.v1.ProtocolService/CheckProtocol", request, reply, grpc.Trailer(&trailer))
	if err == nil {
		target.isChecked.Store(true)
		return nil
	}
	// gRPC also reports the 404 of a proxy as Unimplemented.
	lacksCheck := status.Code(err) == codes.Unimplemented && !strings.Contains(err.Error(), "HTTP status code")
	if !lacksCheck && !slices.Contains(trailer.Get("lts-reason"), "OLDER_TRACKER") {
		return c.failed(index, err, trailer)
	}
	c.turnFrom(index)
	const text = "the server at %s is older than this library (%s); upgrade the JobTrackers, then the gateways"
	hasOther := slices.ContainsFunc(c.gateways, func(other gateway) bool { return other.isChecked.Load() })
	return &Error{Reason: "OLDER_TRACKER", Message: fmt.Sprintf(text, target.address, Version), Transient: hasOther}
}
