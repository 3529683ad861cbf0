package lts;

import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import lts.proto.Instance;
import lts.proto.Job;

/** Holds the payloads of typed jobs to the members of their types. */
final class Payloads {
  /** In a list of removed members, this stands for all. */
  static final String ANY_MEMBER = "*";

  /** The JSON of a payload. It is whole if its type reads every member. */
  record Written(String text, boolean isWhole) {}

  /** A runner would drop these members, so the job waits for another worker. */
  static final class UnknownMembers extends IllegalArgumentException {
    private static final long serialVersionUID = 1;
    /** One path on each line. */
    final String paths;

    UnknownMembers(List<String> paths) {
      super("the payload has members that its type does not know: " + String.join(", ", paths));
      this.paths = String.join("\n", paths);
    }
  }

  private Payloads() {}

  /** Leaves out the members that the type does not know, such as those of a subclass. */
  static Written write(Json mapper, Object payload, Type type) {
    var text = mapper.write(payload, type, "payload");
    if (mapper.shapeOf(type) instanceof Shape.Opaque) return new Written(text, false);
    var found = new Mismatch(mapper, text, type);
    if (found.unknown.isEmpty()) return new Written(text, found.computed.isEmpty());
    var known = found.textWithoutUnknown();
    return readsSame(mapper, text, known, type) ? new Written(known, found.computed.isEmpty()) : new Written(text, false);
  }

  /** Throws for a whole payload with an unknown member, and for any that is empty or in which a member seems to be renamed. */
  static void check(Json mapper, String text, Type type, boolean isWhole, Collection<String> removed) {
    if (text.isEmpty()) {
      var lacking = new Mismatch(mapper, "{}", type).lacking;
      if (lacking.isEmpty()) return;
      throw new IllegalArgumentException("the job has no payload, but " + type.getTypeName() + " needs " + String.join(", ", lacking));
    }
    if (removed.contains(ANY_MEMBER)) return;
    var found = new Mismatch(mapper, text, type);
    var unknown = Stream.concat(found.unknown.stream(), isWhole ? found.computed.stream() : Stream.empty())
        .filter(path -> removed.stream().noneMatch(each -> (path + ".").startsWith(each + ".")))
        .toList();
    if (unknown.isEmpty()) return;
    if (isWhole) throw new UnknownMembers(unknown);
    if (!found.lacking.isEmpty())
      throw new IllegalArgumentException("the payload does not fit " + type.getTypeName() + ": it lacks " + String.join(", ", found.lacking)
          + ", and has the unknown " + String.join(", ", unknown));
  }

  /** Whether the payload is a JSON string. Any other is the value of a String as it is. */
  static boolean isQuoted(Job job) {
    return job.getContentType().startsWith("application/json") && !job.getPayload().isEmpty() && job.getPayload().byteAt(0) == '"';
  }

  /** Reads the payload of a stored job, without a check of its members. */
  static <P> P read(Json mapper, Instance run, Class<P> type) {
    if (type == Void.class) return null;
    if (run.getErased() || run.getJobIncomplete())
      throw new IllegalStateException("the payload of run " + run.getInstanceId() + " is erased, or this caller may not see it");
    var job = run.getJob();
    var text = job.getPayload().toStringUtf8();
    if (type == String.class && !isQuoted(job)) return type.cast(text);
    return mapper.read(text, type);
  }

  /** A mapper may read more than its shapes say. */
  private static boolean readsSame(Json mapper, String one, String other, Type type) {
    try {
      return mapper.write(mapper.read(one, type), type, "payload").equals(mapper.write(mapper.read(other, type), type, "payload"));
    } catch (RuntimeException unreadable) {
      return false;
    }
  }
}
