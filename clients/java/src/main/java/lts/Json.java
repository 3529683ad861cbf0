package lts;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import com.google.gson.ToNumberPolicy;
import java.lang.reflect.Array;
import java.net.URI;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * Converts values to and from JSON. Only types that are known to be data are written: any other object, such as a
 * Stream or a publisher of a reactive library, may stand for work that has not run.
 */
final class Json {
  private static final int MAX_DEPTH = 100;
  private static final JsonDeserializer<Object> ISO_TEXT = (json, type, context) -> {
    try {
      var target = (Class<?>) type;
      var parse = target.isEnum() ? target.getMethod("valueOf", String.class) : target.getMethod("parse", CharSequence.class);
      // Python writes a space between date and time.
      return parse.invoke(null, json.getAsString().replace(' ', 'T'));
    } catch (ReflectiveOperationException error) {
      throw new JsonParseException(json + " is no " + type.getTypeName(), error);
    }
  };
  private static final Gson GSON = new GsonBuilder()
      .setObjectToNumberStrategy(ToNumberPolicy.LAZILY_PARSED_NUMBER)
      .registerTypeHierarchyAdapter(TemporalAccessor.class, ISO_TEXT)
      .registerTypeHierarchyAdapter(TemporalAmount.class, ISO_TEXT)
      .registerTypeAdapterFactory(new StrictTypes())
      .create();
  /** Writes enums by the names that are read, which an annotation may set. */
  private static final Gson CONSTANTS = new Gson();

  private Json() {}

  static <T> T read(String text, Class<T> type) {
    return GSON.fromJson(text, type);
  }

  /** Throws an IllegalArgumentException that names the member without a JSON form. */
  static String write(Object value, String name) {
    return tree(value, name, 0).toString();
  }

  private static JsonElement tree(Object value, String path, int depth) {
    if (depth > MAX_DEPTH) throw new IllegalArgumentException(Limits.cut(path, 100) + " contains itself, or is too deep");
    if (value == null) return JsonNull.INSTANCE;
    if (value instanceof Runnable || value instanceof Callable || value instanceof Supplier) throw unknown(value, path);
    if (value instanceof JsonElement json) return json;
    if (value instanceof Boolean flag) return new JsonPrimitive(flag);
    if (value instanceof Number number) {
      if (number.toString().matches("-?\\d+(\\.\\d+)?([eE][-+]?\\d+)?")) return new JsonPrimitive(number);
      throw new IllegalArgumentException(path + " is " + number + ", which JSON does not have");
    }
    if (value instanceof Enum<?> constant) return CONSTANTS.toJsonTree(constant);
    if (value instanceof CharSequence || value instanceof Character || value instanceof UUID || value instanceof URI
        || value instanceof TemporalAccessor || value instanceof TemporalAmount) return new JsonPrimitive(value.toString());
    if (value instanceof Optional<?> optional) return tree(optional.orElse(null), path, depth + 1);
    if (value instanceof Map<?, ?> map) return ofMap(map, path, depth + 1);
    if (value instanceof Record) return ofRecord(value, path, depth + 1);
    var items = value instanceof Collection<?> collection ? collection.toArray() : value;
    if (!items.getClass().isArray()) throw unknown(value, path);
    var array = new JsonArray();
    for (int at = 0; at < Array.getLength(items); at++) array.add(tree(Array.get(items, at), path + "[" + at + "]", depth + 1));
    return array;
  }

  private static JsonObject ofMap(Map<?, ?> map, String path, int depth) {
    var object = new JsonObject();
    map.forEach((key, value) -> {
      var name = tree(key, "a key of " + path, depth);
      if (!name.isJsonPrimitive() || object.has(name.getAsString()))
        throw new IllegalArgumentException(path + " has the key " + name + ", which is no unique text");
      object.add(name.getAsString(), tree(value, path + "." + name.getAsString(), depth));
    });
    return object;
  }

  private static JsonObject ofRecord(Object value, String path, int depth) {
    var object = new JsonObject();
    for (var component : value.getClass().getRecordComponents()) {
      var member = path + "." + component.getName();
      try {
        component.getAccessor().trySetAccessible();
        object.add(StrictTypes.namesOf(component).get(0), tree(component.getAccessor().invoke(value), member, depth));
      } catch (ReflectiveOperationException error) {
        throw new IllegalArgumentException(member + " cannot be read: " + error, error);
      }
    }
    return object;
  }

  private static IllegalArgumentException unknown(Object value, String path) {
    return new IllegalArgumentException(path + " is a " + value.getClass().getName()
        + "; finish any work that it stands for, and give a text, number, record, Map or List");
  }
}
