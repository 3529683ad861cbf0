package lts;

import java.util.ArrayList;
import java.util.List;

/**
 * A thread for runners, which records whether its code has noticed the worker's interrupt: whether the flag was cleared, set
 * again, or read as set. {@code Thread.interrupted()} and an InterruptedException cannot be overridden, but they leave the flag
 * cleared, or need a call of {@link #interrupt} to restore it. Code that is known to keep the interrupt from its caller does not count.
 */
final class RunnerThread extends Thread {
  interface LibrarySection extends AutoCloseable {
    @Override
    void close();
  }

  /** Class loaders and loggers use the flag while they wait, and never tell their caller of it. */
  private static final List<String> SILENT_CODE = List.of("java.lang.ClassLoader", "ch.qos.logback.", "org.apache.logging.log4j.");
  /** These classes restore the flag only after a wait that the interrupt has not ended, as in {@code lock()} or {@code join()}. */
  private static final String UNINTERRUPTIBLE_WAITS = "java.util.concurrent.";
  /** A socket with a timeout, as of a JDBC driver, clears and restores the flag when it takes its lock, and then goes on. */
  private static final String SOCKET = "sun.nio.ch.NioSocketImpl";

  private final Object lock = new Object();
  /** Whether the worker has interrupted the current attempt. */
  private volatile boolean isStopped;
  private volatile boolean hasNoticed;
  /** Whether the library's own code is using the flag. */
  private boolean isInLibrary;

  RunnerThread(Runnable work) {
    super(work, "lts-runner");
    setDaemon(true);
  }

  /** Begins code of the library, whose use of the flag is no notice. An interrupt that it consumes is forgotten. */
  static LibrarySection enterLibrary() {
    if (!(currentThread() instanceof RunnerThread thread) || thread.isInLibrary) return () -> {};
    synchronized (thread.lock) {
      if (thread.hasNoticedInterrupt()) thread.hasNoticed = true;
      thread.isInLibrary = true;
    }
    return thread::leaveLibrary;
  }

  /** Runs a {@link #enterLibrary section of the library}. */
  static void unrecorded(Runnable work) {
    var section = enterLibrary();
    try (section) {
      work.run();
    }
  }

  /** Sends the worker's interrupt. */
  void interruptAttempt() {
    synchronized (lock) {
      isStopped = true;
      super.interrupt();
    }
  }

  boolean hasNoticedInterrupt() {
    synchronized (lock) {
      return hasNoticed || isStopped && !super.isInterrupted();
    }
  }

  /** Prepares the thread for its next attempt. Only the thread itself may call this. */
  void reset() {
    isStopped = false;
    hasNoticed = false;
    Thread.interrupted();
  }

  @Override
  public void interrupt() {
    if (isWatched() && !isInSilentCode() && !isRestoredAfterWait()) hasNoticed = true;
    super.interrupt();
  }

  @Override
  public boolean isInterrupted() {
    var isSet = super.isInterrupted();
    if (isSet && isWatched() && !isInSilentCode()) hasNoticed = true;
    return isSet;
  }

  /** Whether a use of the flag may be the runner's first notice of the worker's interrupt. */
  private boolean isWatched() {
    return isStopped && !hasNoticed && !(isInLibrary && currentThread() == this);
  }

  private static boolean isInSilentCode() {
    for (var caller : callers()) {
      for (var prefix : SILENT_CODE) {
        if (caller.startsWith(prefix)) return true;
      }
    }
    return false;
  }

  private boolean isRestoredAfterWait() {
    var callers = callers();
    if (currentThread() != this || callers.isEmpty()) return false;
    return callers.getFirst().startsWith(UNINTERRUPTIBLE_WAITS) || callers.getFirst().equals(SOCKET);
  }

  /** Returns the classes on the stack, from the caller of this class outwards. It uses no lambda, whose first use loads classes. */
  private static List<String> callers() {
    var callers = new ArrayList<String>();
    for (var frame : new Throwable().getStackTrace()) {
      if (!frame.getClassName().equals(RunnerThread.class.getName())) callers.add(frame.getClassName());
    }
    return callers;
  }

  private void leaveLibrary() {
    synchronized (lock) {
      isStopped = isStopped && super.isInterrupted();
      isInLibrary = false;
    }
  }
}
