package lts;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Looks a gateway's host name up whenever its connection fails. Unlike gRPC's resolver, it adds no cache to that of the JVM, and
 * needs no service file, which a shaded jar can lose. While a name is missing, its last addresses are tried: the JVM remembers a
 * failed lookup for ten seconds, which can cost a lease.
 */
final class HostResolver extends NameResolver {
  static final String SCHEME = "lts-gateway";

  /** It outlives the resolvers, because gRPC replaces them with their connections. */
  private static final Map<String, InetAddress[]> LAST_ADDRESSES = new ConcurrentHashMap<>();

  static final class Provider extends NameResolverProvider {
    @Override
    public NameResolver newNameResolver(URI target, Args args) {
      return SCHEME.equals(target.getScheme()) ? new HostResolver(target.getPath().substring(1), args) : null;
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    /** The lowest priority leaves the default resolver of the application's own channels as it is. */
    @Override
    protected int priority() {
      return 0;
    }
  }

  private final String authority;
  private final String host;
  private final int port;
  private final Args args;
  private final AtomicBoolean isLookingUp = new AtomicBoolean();
  private volatile Listener2 listener;

  private HostResolver(String authority, Args args) {
    this.authority = authority;
    this.args = args;
    host = authority.substring(0, authority.lastIndexOf(':'));
    port = Integer.parseInt(authority.substring(host.length() + 1));
  }

  @Override
  public String getServiceAuthority() {
    return authority;
  }

  @Override
  public void start(Listener2 given) {
    listener = given;
    refresh();
  }

  @Override
  public void refresh() {
    if (isLookingUp.compareAndSet(false, true)) Session.thread("lookup", true, this::report).start();
  }

  @Override
  public void shutdown() {
    listener = null;
  }

  /** The flag is cleared first, because gRPC may answer the report with a refresh. */
  private void report() {
    Listener target = listener;
    try {
      var addresses = lookUp();
      isLookingUp.set(false);
      if (listener != null) target.onAddresses(addresses, Attributes.EMPTY);
    } catch (IOException | RuntimeException error) {
      isLookingUp.set(false);
      if (listener != null) target.onError(Status.UNAVAILABLE.withDescription("Unable to resolve host " + host).withCause(error));
    }
  }

  private List<EquivalentAddressGroup> lookUp() throws IOException {
    var proxied = args.getProxyDetector().proxyFor(InetSocketAddress.createUnresolved(host, port));
    if (proxied != null) return List.of(new EquivalentAddressGroup(proxied));
    try {
      LAST_ADDRESSES.put(host, InetAddress.getAllByName(host));
    } catch (UnknownHostException error) {
      if (!LAST_ADDRESSES.containsKey(host)) throw error;
    }
    return Stream.of(LAST_ADDRESSES.get(host)).map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port))).toList();
  }
}
