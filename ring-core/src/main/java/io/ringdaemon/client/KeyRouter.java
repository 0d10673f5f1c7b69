package io.ringdaemon.client;

import io.ringdaemon.client.ClientViews.Latest;
import io.ringdaemon.ring.EmptyRingException;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.TooFewHealthyInstancesException;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes a call to the owner of a key, also while keys move. Get it from {@link
 * Registration#router}.
 *
 * <p>A call is tried again if it certainly wasn't executed: after a {@link NotOwnerException}, or
 * if no connection to the other process was made. Any other failure is thrown, unless the router is
 * {@link #idempotent}. Immutable; any thread.
 */
public final class KeyRouter {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * It may be the other process whose view is behind, so a newer view here isn't awaited for long.
   */
  private static final Duration MAX_PAUSE = Duration.ofMillis(100);

  /** Handles a key in this process. */
  @FunctionalInterface
  public interface Local<T extends @Nullable Object> {
    T call() throws IOException, InterruptedException;
  }

  /** Has another process handle a key. */
  @FunctionalInterface
  public interface Remote<T extends @Nullable Object> {
    T call(Instance owner) throws IOException, InterruptedException;
  }

  /** Stores a key in this process. */
  @FunctionalInterface
  public interface LocalWrite {
    void run() throws IOException, InterruptedException;
  }

  /** Has another process store a key. */
  @FunctionalInterface
  public interface RemoteWrite {
    void run(Instance holder) throws IOException, InterruptedException;
  }

  private final Registration me;
  private final ClientViews views;
  private final Duration timeout;
  private final boolean idempotent;

  KeyRouter(Registration me, ClientViews views) {
    this(me, views, DEFAULT_TIMEOUT, false);
  }

  private KeyRouter(Registration me, ClientViews views, Duration timeout, boolean idempotent) {
    this.me = me;
    this.views = views;
    this.timeout = timeout;
    this.idempotent = idempotent;
  }

  /** No attempt begins after this time. Default: 10 s. */
  public KeyRouter timeout(Duration limit) {
    return new KeyRouter(me, views, limit, idempotent);
  }

  /**
   * Also repeats a call to another process after any I/O error, although it may have been executed.
   */
  public KeyRouter idempotent() {
    return new KeyRouter(me, views, timeout, true);
  }

  /**
   * Returns the result of {@code local} if this process owns {@code key}, and otherwise that of
   * {@code remote} with the owner.
   *
   * @throws IOException what a function has thrown, or the last failure after the timeout
   */
  public <T extends @Nullable Object> T route(String key, Local<T> local, Remote<T> remote)
      throws IOException, InterruptedException {
    for (Attempts attempts = new Attempts(key); ; attempts.pause()) {
      try {
        if (me.isMine(key)) {
          attempts.beginHere();
          return local.call();
        }
        return remote.call(attempts.beginAt(owner(key)));
      } catch (IOException | RuntimeException failure) {
        if (!attempts.mayRepeat(failure)) {
          throw failure;
        }
      }
    }
  }

  private Instance owner(String key) throws NotOwnerException {
    try {
      return me.ring().owner(key);
    } catch (EmptyRingException | TooFewHealthyInstancesException none) {
      throw new NotOwnerException(me.problem().orElse(Failures.message(none)));
    }
  }

  /**
   * Calls each holder of {@code key}, one after the other, until all holders of the latest view
   * have accepted it. None is called again once it has.
   *
   * @throws IOException as for {@link #route}. Some holders may have stored the key then
   */
  public void routeAll(String key, LocalWrite local, RemoteWrite remote)
      throws IOException, InterruptedException {
    Set<List<String>> accepted = new HashSet<>();
    Attempts attempts = new Attempts(key);
    while (true) {
      try {
        List<Instance> holders = me.holders(key);
        if (holders.isEmpty()) {
          throw new NotOwnerException(me.problem().orElse("no instance holds it"));
        }
        Instance next =
            holders.stream().filter(it -> !accepted.contains(process(it))).findFirst().orElse(null);
        if (next == null) {
          return;
        }
        if (isSelf(next) && me.holds(key)) {
          attempts.beginHere();
          local.run();
        } else {
          remote.run(attempts.beginAt(next));
        }
        accepted.add(process(next));
      } catch (IOException | RuntimeException failure) {
        if (!attempts.mayRepeat(failure)) {
          throw failure;
        }
        attempts.pause();
      }
    }
  }

  /** A process that has restarted with the same ID has lost what it had accepted. */
  private static List<String> process(Instance instance) {
    return List.of(instance.id(), instance.incarnation());
  }

  private boolean isSelf(Instance instance) {
    return process(instance).equals(List.of(me.id(), me.incarnation()));
  }

  /** The attempts for one call. */
  private final class Attempts {
    private final String key;
    private final long began = System.nanoTime();
    private Latest view = views.latest();
    private @Nullable Instance other; // that the latest attempt went to
    private Exception failure = new IOException("no attempt was made");

    Attempts(String key) {
      this.key = key;
    }

    void beginHere() {
      other = null;
    }

    /** Throws if that is this process, which then can't confirm that it has the key. */
    Instance beginAt(Instance instance) throws NotOwnerException {
      other = instance;
      if (isSelf(instance)) {
        throw new NotOwnerException(me.problem().orElse("its keys have just changed"));
      }
      return instance;
    }

    /**
     * A connection that a local function couldn't make says nothing about what else it has done.
     */
    boolean mayRepeat(Exception thrown) {
      failure = thrown;
      return Causes.any(thrown, NotOwnerException.class::isInstance)
          || (other != null
              && Causes.any(
                  thrown, idempotent ? IOException.class::isInstance : KeyRouter::isUnconnected));
    }

    /** Waits for a newer view. Throws if the time is up. */
    void pause() throws IOException, InterruptedException {
      Duration left = timeout.minusNanos(System.nanoTime() - began);
      if (left.isNegative()) {
        throw new IOException(
            "can't route the key \"%s\" in ring %s%s: %s"
                .formatted(
                    Printable.text(key, 80, '?'),
                    views.name(),
                    other == null ? "" : " to " + other.id(),
                    Failures.message(failure)),
            failure);
      }
      long placement = view.placement();
      Duration pause = left.compareTo(MAX_PAUSE) < 0 ? left : MAX_PAUSE;
      if (views.isClosed()) { // this process has left, but the other one may still catch up
        TimeUnit.NANOSECONDS.sleep(pause.toNanos());
      } else {
        views.await(() -> views.latest().placement() != placement, pause);
      }
      view = views.latest();
    }
  }

  /** java.net.http gives a connection's timeout a ConnectException as its cause, too. */
  private static boolean isUnconnected(Throwable failure) {
    return failure instanceof ConnectException
        || failure instanceof NoRouteToHostException
        || failure instanceof UnknownHostException;
  }
}
