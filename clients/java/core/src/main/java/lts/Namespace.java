package lts;

import com.google.protobuf.Message;
import java.util.List;
import lts.proto.GetInstanceResponse;

/** A prefix of groups and of the owners of schedules. The empty one changes nothing. */
record Namespace(String name) {
  Namespace {
    if (!name.matches("([A-Za-z0-9][A-Za-z0-9._-]{0,31})?"))
      throw new IllegalArgumentException("namespace \"" + name + "\" is not 1 to 32 of A-Z a-z 0-9 . _ -, with a letter or digit first");
  }

  String full(String group) {
    return name.isEmpty() || group.isEmpty() || group.startsWith(name + ":") ? group : name + ":" + group;
  }

  /** Returns a request with the full names of its groups, also in steps at any depth. */
  @SuppressWarnings("unchecked")
  <Q> Q addTo(Q request) {
    return name.isEmpty() ? request : (Q) fullValue("", request);
  }

  /** Hides a run of another namespace that was named by its id. */
  <R> R requireOwn(R reply) {
    var group = reply instanceof GetInstanceResponse got ? got.getInstance().getJob().getNodeGroup() : "";
    if (full(group).equals(group)) return reply;
    throw new LtsException("INSTANCE_NOT_FOUND", "the run is not in the namespace " + name, false, null);
  }

  private Object fullValue(String field, Object value) {
    if (value instanceof List<?> list) return list.stream().map(each -> fullValue(field, each)).toList();
    if (value instanceof String text) return field.endsWith("node_group") || field.endsWith("node_groups") ? full(text) : text;
    if (!(value instanceof Message message)) return value;
    var copy = message.toBuilder();
    message.getAllFields().forEach((member, content) -> copy.setField(member, fullValue(member.getName(), content)));
    return copy.build();
  }
}
