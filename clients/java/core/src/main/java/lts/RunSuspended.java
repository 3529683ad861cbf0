package lts;

/**
 * Ends the attempt of a durable run that waits or must stop. It is an Error, so that {@code catch (Exception e)} does not take it for
 * a failure. Catching or wrapping it changes nothing: all later steps throw it too, and the attempt ends in the same way.
 */
public final class RunSuspended extends Error {
  private static final long serialVersionUID = 1;

  RunSuspended(String message) {
    super(message, null, false, false);
  }
}
