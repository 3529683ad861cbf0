package lts;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.annotations.JsonAdapter;
import com.google.gson.annotations.SerializedName;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Refuses the JSON for which Gson makes up a value: 0 for a missing number, null for an unknown constant, false for any text. */
final class StrictTypes implements TypeAdapterFactory {
  /** Gson would round these through a double, or let them overflow. */
  private static final Map<Class<?>, Function<BigDecimal, Object>> WHOLE_NUMBERS = Map.of(
      long.class, BigDecimal::longValueExact, Long.class, BigDecimal::longValueExact,
      int.class, BigDecimal::intValueExact, Integer.class, BigDecimal::intValueExact,
      short.class, BigDecimal::shortValueExact, Short.class, BigDecimal::shortValueExact,
      byte.class, BigDecimal::byteValueExact, Byte.class, BigDecimal::byteValueExact);

  /** Returns the name of a member in JSON, and then the others by which it is read. */
  static List<String> namesOf(RecordComponent member) {
    return namesOf(Stream.of(member.getDeclaringRecord().getDeclaredFields())
        .filter(field -> field.getName().equals(member.getName()))
        .findFirst().orElseThrow());
  }

  private static List<String> namesOf(Field member) {
    var named = member.getAnnotation(SerializedName.class);
    return named == null ? List.of(member.getName()) : Stream.concat(Stream.of(named.value()), Stream.of(named.alternate())).toList();
  }

  @Override
  public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> token) {
    var type = token.getRawType();
    var isFlag = type == boolean.class || type == Boolean.class;
    var primitives = primitiveFields(type);
    if (!isFlag && !WHOLE_NUMBERS.containsKey(type) && !type.isEnum() && !type.isRecord() && type != Optional.class
        && primitives.isEmpty()) return null;
    var content = token.getType() instanceof ParameterizedType generic ? generic.getActualTypeArguments()[0] : Object.class;
    TypeAdapter<?> usual = type == Optional.class ? gson.getAdapter(TypeToken.get(content)) : gson.getDelegateAdapter(this, token);
    return new TypeAdapter<>() {
      @Override
      @SuppressWarnings("unchecked")
      public T read(JsonReader in) throws IOException {
        if (type == Optional.class) return (T) Optional.ofNullable(usual.read(in));
        var json = gson.getAdapter(JsonElement.class).read(in);
        if (json.isJsonNull()) return null;
        if (WHOLE_NUMBERS.containsKey(type)) return (T) wholeNumber(json, type);
        if (type.isRecord() && json.isJsonObject()) complete(json.getAsJsonObject(), type);
        // From a tree, Gson would read 9.9 as the whole number 9.
        var value = usual.fromJson(json.toString());
        if (value == null || isFlag && !value.toString().equalsIgnoreCase(json.getAsString()))
          throw new JsonParseException(json + " is no " + type.getSimpleName());
        if (json.isJsonObject()) for (var field : primitives) requireValue(json.getAsJsonObject(), value, field);
        return (T) value;
      }

      @Override
      public void write(JsonWriter out, T value) throws IOException {
        out.jsonValue(Json.write(value, "value"));
      }
    };
  }

  private static Object wholeNumber(JsonElement json, Class<?> type) {
    try {
      return WHOLE_NUMBERS.get(type).apply(new BigDecimal(json.getAsJsonPrimitive().getAsString().strip()));
    } catch (ArithmeticException | NumberFormatException | IllegalStateException error) {
      throw new JsonParseException(json + " is no " + type.getSimpleName(), error);
    }
  }

  /** Makes a missing Optional empty, and throws for a missing primitive. */
  private static void complete(JsonObject json, Class<?> type) {
    for (var member : type.getRecordComponents()) {
      var names = namesOf(member);
      if (names.stream().anyMatch(json::has)) continue;
      if (member.getType() == Optional.class) json.add(names.get(0), JsonNull.INSTANCE);
      if (member.getType().isPrimitive()) throw missing(json, type, names.get(0));
    }
  }

  /** Returns the primitive fields that Gson sets in an ordinary class of the application. */
  private static List<Field> primitiveFields(Class<?> type) {
    if (type.isRecord() || Map.class.isAssignableFrom(type) || type.isAnnotationPresent(JsonAdapter.class)) return List.of();
    return Stream.<Class<?>>iterate(type, each -> each != null && each.getClassLoader() != null, Class::getSuperclass)
        .flatMap(each -> Stream.of(each.getDeclaredFields()))
        .filter(field -> field.getType().isPrimitive() && !field.isSynthetic())
        .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0 && field.trySetAccessible())
        .toList();
  }

  /** Throws if neither the JSON nor the class has given the field a value. */
  private static void requireValue(JsonObject json, Object value, Field field) {
    var names = namesOf(field);
    if (names.stream().anyMatch(name -> json.has(name) && !json.get(name).isJsonNull())) return;
    var zero = Array.get(Array.newInstance(field.getType(), 1), 0);
    try {
      if (zero.equals(field.get(value))) throw missing(json, value.getClass(), names.get(0));
    } catch (IllegalAccessException error) {
      throw new JsonParseException(error);
    }
  }

  private static JsonParseException missing(JsonObject json, Class<?> type, String name) {
    var given = json.keySet().stream().filter(key -> !json.get(key).isJsonNull()).toList();
    return new JsonParseException("the JSON of " + type.getSimpleName() + " lacks " + name + "; it has " + given
        + ". Give an optional member a type such as Integer or Boolean");
  }
}
