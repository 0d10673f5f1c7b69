package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonAddress;
import io.ringdaemon.client.internal.DaemonConnection;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.time.internal.Backoff;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads a ring's events from the first daemon that answers, and passes each view on. While it
 * follows another daemon than the first, it keeps trying to return to the first.
 *
 * <p><b>Threading:</b> it has a thread of its own; the methods may be called on any.
 */
final class RingSubscription implements RingSource {
  private static final System.Logger LOG = System.getLogger(RingClient.class.getName());
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  /** The daemon sends something at least every 10 s. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(25);

  /** How often to try whether the first daemon answers again, while another one is followed. */
  private static final long TRY_FIRST = Duration.ofSeconds(5).toNanos();

  private static final Duration FIRST_PAUSE = Duration.ofMillis(150);

  /** Without it, a daemon refuses a ring that has another hash of keys than the default. */
  private static final String KNOWN_HASHES = "keyHashes=fnv1a,mixed";

  private static final String UNKNOWN_RING = "/problems/unknown-ring";

  private final List<DaemonAddress> daemons;
  private final ClientViews views;
  private final Backoff pauses;
  private final String path;

  private volatile @Nullable DaemonAddress followed;
  private volatile @Nullable DaemonTransport connection;

  private RingSubscription(List<DaemonAddress> daemons, ClientViews views, Duration maxPause) {
    this.daemons = daemons;
    this.views = views;
    this.pauses = new Backoff(new SplittableRandom(), FIRST_PAUSE, maxPause);
    this.path = "/api/v1/rings/" + PercentEncoding.encode(views.name());
  }

  /** Follows until {@code views} is closed. Pauses between attempts grow up to {@code maxPause}. */
  static RingSubscription start(List<DaemonAddress> daemons, ClientViews views, Duration maxPause) {
    RingSubscription stream = new RingSubscription(daemons, views, maxPause);
    RingClient.thread(stream::run, "ring-client-" + views.name()).start();
    return stream;
  }

  @Override
  public String request(String method, String path, Duration timeout) throws IOException {
    DaemonAddress current = followed;
    if (current == null || !isFirst(current)) {
      throw new IOException(daemons.getFirst() + " doesn't answer");
    }
    try (DaemonTransport once = new DaemonTransport(current)) {
      return once.call(method, this.path + path, "", timeout);
    }
  }

  @Override
  public void close() {
    DaemonTransport open = connection;
    if (open != null) {
      open.close();
    }
  }

  private void run() {

    try {
      while (!views.isClosed()) {
        boolean answered = false;
        for (int i = 0; i < daemons.size() && !answered; i++) {
          answered = follow(daemons.get(i));
        }
        if (answered) {
          pauses.reset();
        }
        views.pause(pauses.next());
      }
    } catch (InterruptedException e) {
      views.close(); // nobody else has this thread
    }
  }

  private boolean isFirst(DaemonAddress address) {
    return address.equals(daemons.getFirst());
  }

  /** Asks for the stream, because a daemon that is starting refuses only that. */
  private boolean firstAnswers() {
    try (DaemonTransport once = new DaemonTransport(daemons.getFirst())) {
      once.openStream(path + "?" + KNOWN_HASHES, CONNECT_TIMEOUT);
      return true;
    } catch (IOException unreachable) {
      return false;
    }
  }

  /** Follows one daemon until the connection ends; returns whether it has sent the ring. */
  private boolean follow(DaemonAddress address) {
    boolean answered = false;
    try (DaemonTransport transport = new DaemonTransport(address)) {
      connection = transport;
      if (views.isClosed()) { // close() may have missed the new connection
        return false;
      }
      DaemonConnection stream =
          transport.openStream(path + "?tokens=true&" + KNOWN_HASHES, CONNECT_TIMEOUT);
      stream.setTimeout(READ_TIMEOUT);
      String event = "";
      long tried = System.nanoTime();
      CompletableFuture<Boolean> firstAnswers = CompletableFuture.completedFuture(false);
      while (!views.isClosed()) {
        String line = stream.eventLine();
        long heard = System.nanoTime();
        if (firstAnswers.getNow(false)) {
          break;
        }
        if (!isFirst(address) && firstAnswers.isDone() && heard - tried > TRY_FIRST) {
          tried = heard;
          firstAnswers = // on another thread, because a daemon that hangs answers late
              CompletableFuture.supplyAsync(
                  this::firstAnswers, task -> RingClient.thread(task, "ring-client-check").start());
        }
        if (line.startsWith("event: ")) {
          event = line.substring("event: ".length());
        } else if (line.startsWith("data: ") && (event.equals("ring") || event.equals("change"))) {
          RingState state = read(event, line.substring("data: ".length()), address);
          followed = address;
          views.update(state, event.equals("ring"));
          if (!answered) {
            answered = true;
            LOG.log(Level.INFO, "following ring {0} of {1}", views.name(), address);
          }
        } else if (answered && line.startsWith(":")) {
          views.confirm();
        }
      }
    } catch (IOException e) {
      if (e instanceof RefusedException refused && refused.type().equals(UNKNOWN_RING)) {
        views.takeRingForEmpty();
      }
      disconnected(address + ": " + Failures.message(e));
    } finally {
      connection = null;
    }
    return answered;
  }

  private RingState read(String event, String json, DaemonAddress from) throws IOException {
    RingState before = views.latest().state();
    Instant now = Clock.systemUTC().instant();
    if (event.equals("change")) {
      return before.changed(json, now);
    }
    RingState whole = before.whole(json, now);
    return isFirst(from) ? whole : whole.withSelfId(before.selfId());
  }

  private void disconnected(String reason) {
    if (followed != null && !views.isClosed()) {
      LOG.log(Level.WARNING, "lost the connection to {0}; using the last view", reason);
    }
    followed = null;
    views.disconnected(reason);
  }
}
