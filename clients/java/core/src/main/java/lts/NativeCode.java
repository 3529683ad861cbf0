package lts;

import java.util.List;

/** Keeps gRPC's copy of Netty from loading native libraries, of which the JVM would warn. It then uses the sockets and TLS of the JDK. */
final class NativeCode {
  private static final String NETTY_PREFIX = "io.grpc.netty.shaded.io.netty.";

  private NativeCode() {}

  /** Must run before the first channel is built, since Netty reads the properties once. Values that the application has set stay. */
  static void disableUnlessAllowed() {
    if (NativeCode.class.getModule().isNativeAccessEnabled()) return;
    for (var name : List.of("transport.noNative", "handler.ssl.noOpenSsl"))
      System.getProperties().putIfAbsent(NETTY_PREFIX + name, "true");
  }
}
