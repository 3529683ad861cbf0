package lts;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.annotations.SerializedName;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Refuses the JSON for which Gson makes up a value: 9 for 9.9, null for an unknown constant, false for any text. */
final class StrictTypes implements TypeAdapterFactory {
  /** Gson would round these through a double, or let them overflow. */
  private static final Map<Class<?>, Function<BigDecimal, Object>> WHOLE_NUMBERS = Map.of(
      long.class, BigDecimal::longValueExact, Long.class, BigDecimal::longValueExact,
      int.class, BigDecimal::intValueExact, Integer.class, BigDecimal::intValueExact,
      short.class, BigDecimal::shortValueExact, Short.class, BigDecimal::shortValueExact,
      byte.class, BigDecimal::byteValueExact, Byte.class, BigDecimal::byteValueExact);

  /** Returns the name of a member in JSON, and then the others by which it is read. */
  static List<String> namesOf(Field member) {
    var named = member.getAnnotation(SerializedName.class);
    return named == null ? List.of(member.getName()) : Stream.concat(Stream.of(named.value()), Stream.of(named.alternate())).toList();
  }

  @Override
  public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> token) {
    var type = token.getRawType();
    var isFlag = type == boolean.class || type == Boolean.class;
    if (!isFlag && !WHOLE_NUMBERS.containsKey(type) && !type.isEnum() && !type.isRecord() && type != Optional.class) return null;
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
        return (T) value;
      }

      @Override
      public void write(JsonWriter out, T value) throws IOException {
        out.jsonValue(new Json(null, false).write(value, "value"));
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

  /** Makes a missing Optional empty. */
  private static void complete(JsonObject json, Class<?> type) {
    for (var member : type.getDeclaredFields())
      if (member.getType() == Optional.class && namesOf(member).stream().noneMatch(json::has))
        json.add(namesOf(member).get(0), JsonNull.INSTANCE);
  }
}
