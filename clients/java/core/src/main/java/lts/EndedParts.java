package lts;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import lts.proto.ReadBatchResponse;

/** A batch whose parts have all ended. Failed ones fail the run, unless its runner calls {@link #failed} or {@link #results()}. */
public final class EndedParts {
  final ReadBatchResponse end;
  private final Function<String, ReadBatchResponse> readPage;
  private final Json mapper;
  private final Runnable onRead;

  EndedParts(ReadBatchResponse end, Function<String, ReadBatchResponse> readPage, Json mapper, Runnable onRead) {
    this.end = end;
    this.readPage = readPage;
    this.mapper = mapper;
    this.onRead = onRead;
  }

  /** Number of the parts that did not succeed. */
  public int failed() {
    onRead.run();
    return end.getFailed();
  }

  /** Throws {@link DoNotRetry}, with the first error, unless all parts have succeeded. */
  public EndedParts requireSuccess() {
    if (failed() == 0) return this;
    var first = results().filter(part -> !part.succeeded()).findFirst();
    var example = first.map(part -> "; the first is " + part.name() + ": " + part.message()).orElse("");
    throw new DoNotRetry(failed() + (failed() == 1 ? " part" : " parts") + " did not succeed" + example);
  }

  /** The ends of all parts, in the order in which their names were first stored. They are read page by page. */
  public Stream<PartResult> results() {
    onRead.run();
    return Stream.iterate(end, Objects::nonNull, page -> page.getNextPageToken().isEmpty() ? null : readPage.apply(page.getNextPageToken()))
        .skip(1)
        .flatMap(page -> page.getResultsList().stream())
        .map(part -> new PartResult(part, mapper));
  }

  /** What the runners have returned, in that order. Throws as {@link #requireSuccess} does. */
  public <R> List<R> results(Class<R> type) {
    var values = new ArrayList<R>();
    requireSuccess().results().forEachOrdered(part -> values.add(part.result(type)));
    return values;
  }
}
