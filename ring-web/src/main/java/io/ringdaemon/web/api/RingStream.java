package io.ringdaemon.web.api;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.http.EventStream;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Sends one client a whole ring, and then what changes. A client that reads slowly gets several
 * changes as one. The stream ends if the ring's replicas, spread or hash of keys change, because
 * only the first event has them.
 */
final class RingStream implements EventStream {
  private static final Duration MAX_SILENCE = Duration.ofMinutes(5);

  private final DaemonState state;
  private final RingStatus first;
  private final RingFeed feed;

  RingStream(DaemonState state, RingStatus first, RingFeed feed) {
    this.state = state;
    this.first = first;
    this.feed = feed;
  }

  @Override
  public Runnable open(Sink sink) {
    Client client = new Client();
    return new RingFollower(
            state,
            MAX_SILENCE,
            sink,
            status -> {
              if (status.ring().options().equals(first.ring().options())) {
                RingFeed.State now = feed.state(status);
                sink.sendLatest(() -> client.next(now));
              } else {
                sink.end();
              }
            })
        .from(first);
  }

  /** What one client was sent. On the thread of its connection. */
  private final class Client {
    private RingFeed.@Nullable State sent;

    private Optional<EncodedEvent> next(RingFeed.State now) {
      RingFeed.State before = sent;
      sent = now;
      return now.equals(before) ? Optional.empty() : Optional.of(feed.event(before, now));
    }
  }
}
