package lts;

import io.grpc.Status;
import lts.proto.CheckProtocolRequest;

/** The release of this library, and the protocol that it needs of a server. */
final class Protocol {
  static final String VERSION = "0.26.0";
  static final int NUMBER = 1;
  static final CheckProtocolRequest CHECK = CheckProtocolRequest.newBuilder().setProtocol(NUMBER).build();
  private static final String OLDER = "OLDER_TRACKER";

  private Protocol() {}

  /** Whether the error of the check means that the server is older. */
  static boolean isOlderServer(LtsException error) {
    var status = Status.fromThrowable(error);
    // gRPC also reports the 404 of a proxy as UNIMPLEMENTED.
    var lacksCheck = status.getCode() == Status.Code.UNIMPLEMENTED && !String.valueOf(status.getDescription()).contains("HTTP status code");
    return lacksCheck || error.reason().equals(OLDER);
  }

  static LtsException olderServer(String address, boolean isTransient) {
    var text = "the server at " + address + " is older than this library (" + VERSION + "); upgrade the JobTrackers, then the gateways";
    return new LtsException(OLDER, text, isTransient, null);
  }

  /** Whether a worker gives up. It waits out an outage, and the upgrade of an older server. */
  static boolean endsPolling(LtsException error) {
    return !error.isTransient() && !error.reason().equals(OLDER);
  }
}
