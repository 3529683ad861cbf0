package lts;

import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** Reads the pages of a list call. */
final class Pages {
  private Pages() {}

  /** Returns the pages from this token on, of which the empty one means the start. Each is read when the stream needs it. */
  static <P> Stream<P> of(String firstToken, Function<String, P> read, Function<P, String> nextToken) {
    var pages = new Spliterators.AbstractSpliterator<P>(Long.MAX_VALUE, Spliterator.ORDERED) {
      private @Nullable String token = firstToken;

      @Override
      public boolean tryAdvance(Consumer<? super P> action) {
        if (token == null) return false;
        var page = read.apply(token);
        var next = nextToken.apply(page);
        token = next.isEmpty() ? null : next;
        action.accept(page);
        return true;
      }
    };
    return StreamSupport.stream(pages, false);
  }
}
