package lts;

/** An item of a run's feed, from {@link Run#feed(String)}. */
public final class FeedItem {
  /** The kind of an item. */
  public enum Kind {
    /** A value that the runner has emitted. */
    VALUE,
    /** The mark that an attempt, or a try of a step, starts or starts over. Discard the earlier values with its step. */
    BEGIN,
    /** The last item. */
    END
  }

  private final lts.proto.FeedItem item;
  private final Json mapper;

  FeedItem(lts.proto.FeedItem item, Json mapper) {
    this.item = item;
    this.mapper = mapper;
  }

  public Kind kind() {
    return switch (item.getKind()) {
      case FEED_ITEM_KIND_VALUE -> Kind.VALUE;
      case FEED_ITEM_KIND_END -> Kind.END;
      default -> Kind.BEGIN;
    };
  }

  /** The place of the item, for {@link Run#feed(String)}. */
  public String cursor() {
    return item.getCursor();
  }

  /** Number of the attempt, from 1. It is 0 in the last item. */
  public int attempt() {
    return item.getAttempt();
  }

  /** Name of the durable step. It is empty outside of steps. */
  public String step() {
    return item.getStep();
  }

  /** The value as JSON. It is empty for the other kinds. */
  public String json() {
    return item.getJson();
  }

  /** The value as the client's mapper reads it. */
  public <T> T value(Class<T> type) {
    return mapper.read(json(), type);
  }

  /** The final state of the run in the last item, and otherwise UNKNOWN. */
  public JobState state() {
    return JobState.of(item.getState());
  }

  /** The first line of the error of a failed or lost run in the last item, and otherwise empty. */
  public String message() {
    return item.getMessage();
  }
}
