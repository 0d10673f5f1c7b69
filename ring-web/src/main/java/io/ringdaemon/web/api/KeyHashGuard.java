package io.ringdaemon.web.api;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.text.Printable;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps a ring from clients that would compute wrong owners, because they don't know its hash of
 * keys. A client lists the hashes that it knows in {@code ?keyHashes=}; all know the default.
 *
 * <p><b>Threading:</b> any thread.
 */
final class KeyHashGuard {
  private static final System.Logger log = System.getLogger(KeyHashGuard.class.getName());
  private static final long LOG_INTERVAL = Duration.ofMinutes(1).toNanos();

  private final AtomicLong logged = new AtomicLong(System.nanoTime() - LOG_INTERVAL);

  /** Throws a 406 unless the client knows the hash of {@code ring}. */
  void check(Request request, Ring ring) {
    HashFunction hash = ring.options().keyHash();
    if (hash == HashFunction.FNV1A
        || List.of(request.query().text("keyHashes").split(",", -1)).contains(hash.toString())) {
      return;
    }
    long now = System.nanoTime();
    long last = logged.get();
    if (now - last >= LOG_INTERVAL
        && logged.compareAndSet(last, now)) { // clients keep their old ring quietly
      log.log(
          System.Logger.Level.WARNING,
          "refused ring={0} to {1}, which does not know key_hash {2}: upgrade its client library",
          ring.name(),
          Printable.text(request.actor()),
          hash);
    }
    throw new HttpProblem(
            406,
            "The ring \"%s\" has key_hash %s, and this client would compute wrong owners. Upgrade the client. If it knows that hash, add keyHashes=%s to the query."
                .formatted(ring.name(), hash, hash))
        .ofType("unknown-key-hash")
        .withHeader(Response.REASON, "Upgrade this client: the ring has key_hash " + hash);
  }
}
