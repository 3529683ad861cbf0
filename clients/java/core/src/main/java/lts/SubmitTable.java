package lts;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Base64;
import java.util.List;
import lts.proto.Job;

/** Writes jobs to the table lts_submit, in protobuf's JSON form. Protobuf's own printer would be a further dependency. */
final class SubmitTable {
  private SubmitTable() {}

  static void insert(Connection connection, Job job) throws SQLException {
    try (var statement = connection.prepareStatement("INSERT INTO lts_submit (node_group, job) VALUES (?, ?)")) {
      statement.setString(1, job.getNodeGroup());
      statement.setString(2, ofMessage(job).toString());
      statement.executeUpdate();
    }
  }

  private static JsonObject ofMessage(Message message) {
    var object = new JsonObject();
    for (var member : message.getAllFields().entrySet()) {
      var field = member.getKey();
      object.add(field.getName(), field.isMapField() ? ofMap((List<?>) member.getValue()) : ofValue(member.getValue()));
    }
    return object;
  }

  private static JsonObject ofMap(List<?> entries) {
    var object = new JsonObject();
    for (var each : entries) {
      var entry = (Message) each;
      var type = entry.getDescriptorForType();
      object.add(entry.getField(type.findFieldByName("key")).toString(), ofValue(entry.getField(type.findFieldByName("value"))));
    }
    return object;
  }

  private static JsonElement ofValue(Object value) {
    if (value instanceof Message message) return ofMessage(message);
    if (value instanceof ByteString bytes) return new JsonPrimitive(Base64.getEncoder().encodeToString(bytes.toByteArray()));
    if (value instanceof EnumValueDescriptor constant) return new JsonPrimitive(constant.getName());
    if (value instanceof Number number) return new JsonPrimitive(number);
    if (value instanceof Boolean flag) return new JsonPrimitive(flag);
    if (!(value instanceof List<?> list)) return new JsonPrimitive((String) value);
    var array = new JsonArray();
    list.forEach(item -> array.add(ofValue(item)));
    return array;
  }
}
