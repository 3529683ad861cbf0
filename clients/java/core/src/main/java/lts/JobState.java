package lts;

import lts.proto.InstanceState;

/** The state of a run. SUCCEEDED and the states after it are final. */
public enum JobState {
  /** The server has a state that this library does not know. */
  UNKNOWN,
  /** Waits for its time, its retry, a signal, or another run of its task. */
  WAITING,
  /** Is due, and waits for a worker. */
  READY,
  EXECUTING,
  /** Is cancelled, but its runner has not stopped yet. */
  CANCELLING,
  SUCCEEDED,
  FAILED,
  CANCELLED,
  /** A later job of its task has replaced it while it waited. */
  REPLACED,
  /** Has lost its worker too often. */
  LOST,
  /** A scheduled time that passed while no scheduler could fire. */
  MISSED,
  /** A scheduled time that was skipped, because an earlier run had not ended. */
  DISCARDED;

  public boolean hasEnded() {
    return compareTo(SUCCEEDED) >= 0;
  }

  static JobState of(InstanceState state) {
    for (var each : values()) {
      if (state.name().equals("INSTANCE_STATE_" + each.name())) return each;
    }
    return UNKNOWN;
  }
}
