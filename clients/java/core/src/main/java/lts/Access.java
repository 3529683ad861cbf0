package lts;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** TLS and the token of a {@link Client}. */
public final class Access {
  static final Access NONE = new Access(InsecureChannelCredentials.create(), null, () -> "");

  private final ChannelCredentials credentials;
  private final String serverName;
  final Supplier<String> token;

  private Access(ChannelCredentials credentials, String serverName, Supplier<String> token) {
    this.credentials = credentials;
    this.serverName = serverName;
    this.token = token;
  }

  /** Uses a folder of {@code lts token create}. A token that is renewed in place takes effect at once. */
  public static Access folder(Path folder) {
    try {
      var tls = TlsChannelCredentials.newBuilder().trustManager(folder.resolve("ca.crt").toFile());
      if (Files.exists(folder.resolve("tls.key")))
        tls.keyManager(folder.resolve("tls.crt").toFile(), folder.resolve("tls.key").toFile());
      var file = folder.resolve("token");
      var last = new AtomicReference<>(Files.readString(file));
      return new Access(tls.build(), "server.lts.internal", () -> last.updateAndGet(former -> read(file, former)));
    } catch (IOException error) {
      throw new UncheckedIOException(folder + " is no access folder; make one with lts token create", error);
    }
  }

  /**
   * Uses your own TLS settings, and asks for the token at each call. The certificate must name the gateway's host. With
   * {@code InsecureChannelCredentials}, the token is sent in plain text.
   */
  public static Access of(ChannelCredentials tls, Supplier<String> token) {
    return new Access(tls, null, token);
  }

  /** Returns the address. Refuses a malformed one. */
  static String checked(String address) {
    if (!address.matches("[^/\\s]+:\\d+"))
      throw new IllegalArgumentException("\"" + address + "\" is not the host:port of a gateway, such as 127.0.0.1:7400");
    return address;
  }

  ManagedChannel open(String address) {
    NativeCode.disableUnlessAllowed();
    GrpcProviders.register();
    var builder = Grpc.newChannelBuilder(HostResolver.SCHEME + ":///" + address.replace("[", "%5B").replace("]", "%5D"), credentials);
    if (serverName != null) builder.overrideAuthority(serverName);
    return builder.maxInboundMessageSize(64 << 20).directExecutor().build();
  }

  /** The file can be empty or missing while it is being replaced. */
  private static String read(Path file, String former) {
    try {
      var text = Files.readString(file);
      return text.isBlank() ? former : text;
    } catch (IOException error) {
      return former;
    }
  }
}
