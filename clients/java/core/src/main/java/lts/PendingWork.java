package lts;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Recognizes values that stand for work which may not have run: futures, streams, lambdas and reactive types. */
final class PendingWork {
  private static final int MAX_DEPTH = 5;
  private static final Pattern NAMES = Pattern.compile(
      "java\\.(.*\\.)?(Runnable|Callable|Supplier|Future|CompletionStage|BaseStream|Iterator|Flow\\$Publisher)"
      + "|(org\\.reactivestreams|io\\.reactivex|kotlinx\\.coroutines)\\..*|io\\.smallrye\\.mutiny\\.Uni");
  static final ClassValue<Boolean> TYPES = new ClassValue<>() {
    @Override
    protected Boolean computeValue(Class<?> type) {
      return type.isHidden() || NAMES.matcher(type.getName()).matches() || Arrays.stream(type.getInterfaces()).anyMatch(this::get)
          || type.getSuperclass() != null && get(type.getSuperclass());
    }
  };

  private PendingWork() {}

  /** Throws {@link DoNotRetry} if the value is such work, or is a container or record with it. */
  static void refuse(Object value, String path, int depth) {
    if (value == null || depth > MAX_DEPTH) return;
    if (TYPES.get(value.getClass()))
      throw new DoNotRetry(path + " is a " + value.getClass().getName() + "; finish the work that it stands for, and return its data");
    var content = value instanceof Record ? Json.members(value, path) : value instanceof Collection<?> all ? all.toArray() : value;
    if (content instanceof Optional<?> optional) refuse(optional.orElse(null), path, depth + 1);
    if (content instanceof Map<?, ?> map) map.forEach((key, each) -> refuse(each, path + "." + key, depth + 1));
    if (content instanceof Object[] items) for (int at = 0; at < items.length; at++) refuse(items[at], path + "[" + at + "]", depth + 1);
  }
}
