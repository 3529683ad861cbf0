package lts;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;

/** Names the generic type of a step's result, as in {@code new ResultType<List<Receipt>>() {}}. */
public abstract class ResultType<T> {
  final Type type;

  protected ResultType() {
    if (!(getClass().getGenericSuperclass() instanceof ParameterizedType parent) || parent.getRawType() != ResultType.class)
      throw new IllegalArgumentException("a ResultType needs its type argument, as in new ResultType<List<String>>() {}");
    type = parent.getActualTypeArguments()[0];
  }
}
