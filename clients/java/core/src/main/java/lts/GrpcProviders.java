package lts;

import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;

/** Registers what the library's channels need. gRPC finds its own providers in service files, which a shaded jar can lose. */
final class GrpcProviders {
  private static final String PICK_FIRST_CLASS = "io.grpc.internal.PickFirstLoadBalancerProvider";
  private static final HostResolver.Provider RESOLVER = new HostResolver.Provider();

  private GrpcProviders() {}

  /** It may be called any number of times. */
  static void register() {
    NameResolverRegistry.getDefaultRegistry().register(RESOLVER);
    var balancers = LoadBalancerRegistry.getDefaultRegistry();
    if (balancers.getProvider("pick_first") != null) return;
    try {
      balancers.register(Class.forName(PICK_FIRST_CLASS).asSubclass(LoadBalancerProvider.class).getConstructor().newInstance());
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("this jar lacks parts of gRPC; build it with the ServicesResourceTransformer of"
          + " maven-shade-plugin, or with mergeServiceFiles() of Gradle's Shadow", error);
    }
  }
}
