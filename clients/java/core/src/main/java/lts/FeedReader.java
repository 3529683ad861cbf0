package lts;

import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import lts.proto.ReadFeedRequest;

/** Reads the feed of a run page by page, and waits through outages. An interrupt ends it with CANCELLED. */
final class FeedReader implements Iterator<FeedItem> {
  private final Client client;
  private final String id;
  private final ReadFeedRequest.Builder request;
  private Iterator<lts.proto.FeedItem> page = Collections.emptyIterator();
  private boolean hasEnded;

  FeedReader(Client client, String id, String after) {
    this.client = client;
    this.id = id;
    request = ReadFeedRequest.newBuilder().setAfter(after);
  }

  @Override
  public boolean hasNext() {
    while (!page.hasNext() && !hasEnded) {
      try {
        readPage();
      } catch (LtsException error) {
        if (!error.isTransient() || Thread.currentThread().isInterrupted()) throw error.about(id);
        Client.pause(100);
      }
    }
    return page.hasNext();
  }

  @Override
  public FeedItem next() {
    if (!hasNext()) throw new NoSuchElementException("the feed has ended");
    var item = page.next();
    request.setAfter(item.getCursor());
    return new FeedItem(item, new Json(client.codec, true));
  }

  private void readPage() {
    if (request.getInstanceId().isEmpty()) {
      var run = client.find(id);
      request.setInstanceId(run.getInstanceId()).setNodeGroup(run.getJob().getNodeGroup());
    }
    var reply = client.readFeed(request);
    page = reply.getItemsList().iterator();
    hasEnded = reply.getEnded();
  }
}
