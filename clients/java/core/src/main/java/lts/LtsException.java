package lts;

import io.grpc.Metadata;
import io.grpc.Status;
import java.security.cert.CertificateException;
import java.util.Optional;
import java.util.function.Supplier;
import lts.proto.SubmitResult;
import org.jspecify.annotations.Nullable;

/** A refusal or a failed call. */
public final class LtsException extends RuntimeException {
  private static final long serialVersionUID = 1;
  private static final Metadata.Key<String> REASON = Metadata.Key.of("lts-reason", Metadata.ASCII_STRING_MARSHALLER);

  private final String reason;
  private final boolean isTransient;
  private String instanceId = "";

  LtsException(String reason, String message, boolean isTransient, @Nullable Throwable cause) {
    super(reason + ": " + message, cause);
    this.reason = reason;
    this.isTransient = isTransient;
  }

  /** Only an error with a reason is a refusal. Any other comes from the network or a proxy. */
  static LtsException of(String address, Status status, Metadata trailers) {
    var error = status.asRuntimeException(trailers);
    for (var cause = status.getCause(); cause != null; cause = cause.getCause())
      if (cause instanceof CertificateException)
        return new LtsException("CONFIG_INVALID", "the certificate of " + address + " is refused: " + cause, false, error);
    var reason = trailers.get(REASON);
    if (reason == null) {
      var text = "no gateway answers at " + address + "; check its port, and whether it has TLS: " + error.getMessage();
      return new LtsException("UNREACHABLE", text, true, error);
    }
    var isTransient = switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, CANCELLED, INTERNAL -> true;
      default -> false;
    };
    return new LtsException(reason, status.getDescription(), isTransient, error);
  }

  /** Returns the error of a job that a batch has not confirmed. */
  static LtsException of(SubmitResult rejected) {
    var isTransient = rejected.getMayRepeat() || rejected.getMayBeStored();
    return new LtsException(rejected.getReason(), rejected.getMessage(), isTransient, null).about(rejected.getInstanceId());
  }

  /** Returns the reply of a call, or nothing if the run or schedule that it names does not exist. */
  static <R> Optional<R> unlessNotFound(Supplier<R> call) {
    try {
      return Optional.of(call.get());
    } catch (LtsException error) {
      if (error.reason.endsWith("NOT_FOUND")) return Optional.empty();
      throw error;
    }
  }

  /** Stable reason, such as INVALID_ARGUMENT. UNREACHABLE means that no gateway has answered. */
  public String reason() {
    return reason;
  }

  /** Whether the same call may succeed later. It may also have taken effect. */
  public boolean isTransient() {
    return isTransient;
  }

  /** Id of the job that was submitted or awaited, or empty. With {@link NewJob#instanceId}, a new try is safe. */
  public String instanceId() {
    return instanceId;
  }

  LtsException about(String id) {
    instanceId = id;
    return this;
  }
}
