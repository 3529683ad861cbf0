package lts;

import lts.proto.RunMessage;

/** The signal or message that has ended a wait of a durable run. */
public final class Received {
  private final RunMessage message;
  private final Json mapper;

  Received(RunMessage message, Json mapper) {
    this.message = message;
    this.mapper = mapper;
  }

  public String name() {
    return message.getName();
  }

  public String value() {
    return message.getValue();
  }

  /** The value as the client's mapper reads it. Catch the error of a bad value, because each retry gets the same one. */
  public <T> T value(Class<T> type) {
    return mapper.readResult(value(), type, "the value of " + name());
  }

  /** The id of a message. It is empty for a signal. */
  public String id() {
    return message.getMessageId();
  }
}
