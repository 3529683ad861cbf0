package lts;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import lts.proto.BatchResult;
import lts.proto.ReadBatchResponse;
import org.jspecify.annotations.NonNull;
import org.jspecify.annotations.Nullable;

/** A batch whose parts have all ended. Failed ones fail the run, unless its runner calls {@link #failed} or {@link #results()}. */
public final class EndedParts<R extends @Nullable Object> {
  final ReadBatchResponse end;
  private final Function<String, ReadBatchResponse> readPage;
  private final Function<BatchResult, R> readResult;
  private final Runnable onRead;

  EndedParts(ReadBatchResponse end, Function<String, ReadBatchResponse> readPage, Function<BatchResult, R> readResult, Runnable onRead) {
    this.end = end;
    this.readPage = readPage;
    this.readResult = readResult;
    this.onRead = onRead;
  }

  /** Number of the parts that did not succeed. */
  public int failed() {
    onRead.run();
    return end.getFailed();
  }

  /** Throws {@link DoNotRetry}, with the first error, unless all parts have succeeded. */
  public EndedParts<R> requireSuccess() {
    if (failed() == 0) return this;
    var first = ends().filter(part -> !part.getSucceeded()).findFirst();
    var example = first.map(part -> "; the first is " + part.getName() + ": " + part.getResult()).orElse("");
    throw new DoNotRetry(failed() + (failed() == 1 ? " part" : " parts") + " did not succeed" + example);
  }

  /** The ends of all parts, in the order in which their names were first stored. They are read page by page. */
  public Stream<PartResult<R>> results() {
    onRead.run();
    return ends().map(part -> new PartResult<>(part.getName(), part.getInstanceId(), part.getSucceeded(), part.getResult(),
        part.getSucceeded() ? readResult.apply(part) : null));
  }

  /** What the runners have returned, in that order. Throws as {@link #requireSuccess} does. */
  public List<R> results(Class<@NonNull R> type) {
    return requireSuccess().results().map(PartResult::result).toList();
  }

  private Stream<BatchResult> ends() {
    if (end.getNextPageToken().isEmpty()) return Stream.empty();
    return Pages.of(end.getNextPageToken(), readPage, ReadBatchResponse::getNextPageToken).flatMap(page -> page.getResultsList().stream());
  }
}
