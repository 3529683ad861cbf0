package lts;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/** The members in which a payload differs from its type. Their paths have no indexes of lists and no keys of maps. */
final class Mismatch {
  /** Members that the type neither reads nor writes. */
  final Set<String> unknown = new TreeSet<>();
  /** Members that the type writes, but does not read. */
  final Set<String> computed = new TreeSet<>();
  /** Members that are absent, and not optional. */
  final Set<String> lacking = new TreeSet<>();
  private final Json mapper;
  private final JsonElement json;

  /** Finds nothing in a text that is no JSON, because the mapper has the better error for that. */
  Mismatch(Json mapper, String text, Type type) {
    this.mapper = mapper;
    var shape = mapper.shapeOf(type);
    json = shape instanceof Shape.Opaque ? JsonNull.INSTANCE : parse(text);
    compare(json, shape, "", null);
  }

  String textWithoutUnknown() {
    return json.toString();
  }

  private static JsonElement parse(String text) {
    try {
      return JsonParser.parseString(text);
    } catch (JsonParseException noJson) {
      return JsonNull.INSTANCE;
    }
  }

  /** {@code idMember} is null outside of subtypes. */
  private void compare(JsonElement value, Shape shape, String prefix, String idMember) {
    if (shape instanceof Shape.Items(Type item, boolean hasKeys)) {
      var content = mapper.shapeOf(item);
      if (!hasKeys && value instanceof JsonArray list) list.forEach(each -> compare(each, content, prefix, null));
      if (hasKeys && value instanceof JsonObject map) map.asMap().values().forEach(each -> compare(each, content, prefix, null));
    } else if (value instanceof JsonObject object) {
      if (shape instanceof Shape.Members members) compareMembers(object, members, prefix, idMember);
      if (shape instanceof Shape.Variants variants && object.get(variants.idMember()) instanceof JsonPrimitive id)
        compare(object, variants.shapeOfId().apply(id.getAsString()), prefix, variants.idMember());
    }
  }

  private void compareMembers(JsonObject object, Shape.Members shape, String prefix, String idMember) {
    var given = new HashSet<String>();
    for (var entries = object.entrySet().iterator(); entries.hasNext(); ) {
      var entry = entries.next();
      var name = entry.getKey();
      var member = shape.byName().get(name);
      if (member != null) {
        given.add(member.name());
        if (!entry.getValue().isJsonPrimitive()) compare(entry.getValue(), mapper.shapeOf(member.type()), prefix + name + ".", null);
      } else if (!name.equals(idMember)) {
        var isComputed = shape.written().contains(name);
        (isComputed ? computed : unknown).add(prefix + name);
        if (!isComputed) entries.remove();
      }
    }
    for (var member : shape.byName().values())
      if (!member.isOptional() && !given.contains(member.name())) lacking.add(prefix + member.name());
  }
}
