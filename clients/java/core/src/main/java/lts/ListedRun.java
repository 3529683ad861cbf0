package lts;

import lts.proto.Instance;
import org.jspecify.annotations.Nullable;

/** A run of {@link RunFilter#list}. None of its methods makes a call. */
public final class ListedRun<P, R extends @Nullable Object> {
  private final Client client;
  private final JobType<P, R> type;
  private final Instance stored;

  ListedRun(Client client, JobType<P, R> type, Instance stored) {
    this.client = client;
    this.type = type;
    this.stored = stored;
  }

  public Run<R> run() {
    return new Run<>(client, stored.getInstanceId(), type.template);
  }

  /** The run as it was listed, without the counts of its parts. */
  public RunInfo info() {
    return RunInfo.of(stored);
  }

  /** Throws if the payload does not fit its class. It is read only here, so that one such run does not end the list. */
  public P payload() {
    return Payloads.read(client.mapper(), stored, type.payloadClass);
  }

  @Override
  public String toString() {
    return info().toString();
  }
}
