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
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.net.URI;
import java.net.URL;
import java.sql.Timestamp;
import java.time.*;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Converts values to and from JSON.
 *
 * @param codec the application's mapper, or null for the built-in one
 * @param isTyped whether the built-in one writes decimals as texts and times as RFC 3339, which all languages read exactly
 */
record Json(@Nullable Codec codec, boolean isTyped) {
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
  private static final JsonDeserializer<Date> DATE = (json, type, context) -> {
    try {
      if (type == java.sql.Date.class) return java.sql.Date.valueOf(LocalDate.parse(json.getAsString()));
      if (type == java.sql.Time.class) return java.sql.Time.valueOf(LocalTime.parse(json.getAsString()));
      var instant = Instant.parse(json.getAsString());
      return type == Timestamp.class ? Timestamp.from(instant) : Date.from(instant);
    } catch (DateTimeParseException otherForm) {
      return Json.PLAIN.fromJson(json, type);
    }
  };
  private static final Gson GSON = new GsonBuilder()
      .setObjectToNumberStrategy(ToNumberPolicy.LAZILY_PARSED_NUMBER)
      .registerTypeHierarchyAdapter(TemporalAccessor.class, ISO_TEXT)
      .registerTypeHierarchyAdapter(TemporalAmount.class, ISO_TEXT)
      .registerTypeHierarchyAdapter(Date.class, DATE)
      .registerTypeAdapter(ZoneId.class, (JsonDeserializer<ZoneId>) (json, type, context) -> ZoneId.of(json.getAsString()))
      .registerTypeAdapterFactory(new StrictTypes())
      .create();
  private static final Gson PLAIN = new Gson();

  /** Returns null for an empty text. */
  @SuppressWarnings("unchecked")
  <T> T read(String text, Type type) {
    if (codec == null) return GSON.fromJson(text, type);
    try {
      return text.isEmpty() ? null : (T) codec.read(text, type);
    } catch (Exception error) {
      throw new IllegalArgumentException("the JSON is no " + type.getTypeName() + ": " + error.getMessage(), error);
    }
  }

  /** Reads what a runner has returned, of which a text is stored as it is. Throws {@link DoNotRetry} if it was truncated. */
  @SuppressWarnings("unchecked")
  <T> T readResult(String text, Type type, String name) {
    if (Limits.isTruncatedResult(text)) throw new DoNotRetry(name + " was truncated; store large data elsewhere");
    if (type == String.class) return (T) text;
    if (type == Void.class) return null;
    try {
      return read(text, type);
    } catch (RuntimeException error) {
      // A runner whose result is Object or CharSequence may have returned a text.
      if (type instanceof Class<?> declared && declared.isInstance(text)) return (T) text;
      throw error;
    }
  }

  /** Returns a text as it is, and any other value as JSON. */
  String textOf(Object value, String name) {
    return value instanceof CharSequence ? value.toString() : write(value, name);
  }

  /** Throws an IllegalArgumentException that names the member without a JSON form. */
  String write(Object value, String name) {
    return write(value, Object.class, name);
  }

  String write(Object value, Type type, String name) {
    if (codec == null) return tree(value, name, 0).toString();
    try {
      return codec.write(value, type);
    } catch (Exception error) {
      throw new IllegalArgumentException(name + " has no JSON form: " + error.getMessage(), error);
    }
  }

  Shape shapeOf(Type type) {
    return codec == null ? FieldShapes.of(type) : codec.shapeOf(type);
  }

  private JsonElement tree(Object value, String path, int depth) {
    if (depth > MAX_DEPTH) throw new IllegalArgumentException(Limits.cut(path, 100) + " contains itself, or is too deep");
    if (value == null) return JsonNull.INSTANCE;
    if (PendingWork.TYPES.get(value.getClass())) throw unknown(value, path);
    if (value instanceof JsonElement json) return json;
    if (value instanceof Boolean flag) return new JsonPrimitive(flag);
    // An annotation may set the name of a constant.
    if (value instanceof Enum<?> constant) return PLAIN.toJsonTree(constant);
    var text = textOf(value);
    if (text != null) return new JsonPrimitive(text);
    if (value instanceof Number number) {
      if (number.toString().matches("-?\\d+(\\.\\d+)?([eE][-+]?\\d+)?")) return new JsonPrimitive(number);
      throw new IllegalArgumentException(path + " is " + number + ", which JSON does not have");
    }
    if (value instanceof Optional<?> optional) return tree(optional.orElse(null), path, depth + 1);
    if (value instanceof Map<?, ?> map) return ofMap(map, path, depth + 1);
    var items = value instanceof Collection<?> collection ? collection.toArray() : value;
    if (!items.getClass().isArray()) return ofMap(members(value, path), path, depth + 1);
    var array = new JsonArray();
    for (int at = 0; at < Array.getLength(items); at++) array.add(tree(Array.get(items, at), path + "[" + at + "]", depth + 1));
    return array;
  }

  /** Returns null for a value that is not written as a text. */
  private String textOf(Object value) {
    if (isTyped && value instanceof BigDecimal) return value.toString();
    if (isTyped && (value instanceof OffsetDateTime || value instanceof ZonedDateTime))
      return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format((TemporalAccessor) value);
    if (value instanceof java.sql.Date || value instanceof java.sql.Time) return value.toString();
    if (value instanceof Date date) return date.toInstant().toString();
    var isText = value instanceof CharSequence || value instanceof Character || value instanceof UUID || value instanceof URI
        || value instanceof URL || value instanceof Locale || value instanceof Currency || value instanceof ZoneId
        || value instanceof TemporalAccessor || value instanceof TemporalAmount;
    return isText ? value.toString() : null;
  }

  private JsonObject ofMap(Map<?, ?> map, String path, int depth) {
    var object = new JsonObject();
    map.forEach((key, value) -> {
      var name = tree(key, "a key of " + path, depth);
      if (!name.isJsonPrimitive() || object.has(name.getAsString()))
        throw new IllegalArgumentException(path + " has the key " + name + ", which is no unique text");
      object.add(name.getAsString(), tree(value, path + "." + name.getAsString(), depth));
    });
    return object;
  }

  /** Returns the members of a record or bean that Gson reads, by their names in JSON. */
  static Map<String, Object> members(Object value, String path) {
    if (value.getClass().getClassLoader() == null) throw unknown(value, path);
    var members = new LinkedHashMap<String, Object>();
    for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass())
      for (var field : type.getDeclaredFields()) {
        if (!isMember(field)) continue;
        try {
          var accessor = type.isRecord() ? type.getMethod(field.getName()) : null;
          (accessor == null ? field : accessor).trySetAccessible();
          members.putIfAbsent(StrictTypes.namesOf(field).get(0), accessor == null ? field.get(value) : accessor.invoke(value));
        } catch (ReflectiveOperationException error) {
          throw new IllegalArgumentException(path + "." + field.getName() + " cannot be read: " + error, error);
        }
      }
    return members;
  }

  static boolean isMember(Field field) {
    return !field.isSynthetic() && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
  }

  private static IllegalArgumentException unknown(Object value, String path) {
    return new IllegalArgumentException(path + " is a " + value.getClass().getName() + ", which has no JSON form");
  }
}
