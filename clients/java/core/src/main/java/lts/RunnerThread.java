package lts;

/**
 * A thread for runners, which records whether its code has noticed the worker's interrupt: whether the flag was cleared, set
 * again, or read as set. {@code Thread.interrupted()} and an InterruptedException cannot be overridden, but they leave the flag
 * cleared, or need a call of {@link #interrupt} to restore it.
 */
final class RunnerThread extends Thread {
  interface LibrarySection extends AutoCloseable {
    @Override
    void close();
  }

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
    recordUse();
    super.interrupt();
  }

  @Override
  public boolean isInterrupted() {
    var isSet = super.isInterrupted();
    if (isSet) recordUse();
    return isSet;
  }

  private void recordUse() {
    if (isStopped && !(isInLibrary && currentThread() == this)) hasNoticed = true;
  }

  private void leaveLibrary() {
    synchronized (lock) {
      isStopped = isStopped && super.isInterrupted();
      isInLibrary = false;
    }
  }
}
