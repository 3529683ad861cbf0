package lts;

import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/** The application's JSON mapper, for payloads, results and checkpoints. See {@link Client#withCodec}. */
public interface Codec {
  String write(@Nullable Object value) throws Exception;

  /** Writes a value whose type is declared, so that the mapper knows the types in its collections. */
  default String write(@Nullable Object value, Type type) throws Exception {
    return write(value);
  }

  @Nullable Object read(String json, Type type) throws Exception;

  /** Returns what {@link #read} reads of a type. Without it, no worker notices an unknown member. It is called for each job. */
  default Shape shapeOf(Type type) {
    return new Shape.Opaque();
  }
}
