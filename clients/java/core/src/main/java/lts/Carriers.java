package lts;

import java.lang.management.ManagementFactory;
import jdk.management.VirtualThreadSchedulerMXBean;

/**
 * The platform threads on which the JVM runs virtual threads. It has one for each core, and takes no computing thread off its carrier.
 * A runner cannot have a platform thread of its own instead: there, an interrupt would not end a wait for a socket.
 */
final class Carriers {
  private static final VirtualThreadSchedulerMXBean SCHEDULER = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);

  private Carriers() {}

  /** A negative count takes carriers away again. */
  static synchronized void add(int count) {
    SCHEDULER.setParallelism(Math.max(1, SCHEDULER.getParallelism() + count));
  }
}
