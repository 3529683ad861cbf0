package lts;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/** Names the generic type of the result of a job or a durable step, as in {@code new ResultType<List<Receipt>>() {}}. */
public abstract class ResultType<T extends @Nullable Object> {
  final Type type;

  protected ResultType() {
    if (!(getClass().getGenericSuperclass() instanceof ParameterizedType parent) || parent.getRawType() != ResultType.class)
      throw new IllegalArgumentException("a ResultType needs its type argument, as in new ResultType<List<String>>() {}");
    type = parent.getActualTypeArguments()[0];
  }
}
