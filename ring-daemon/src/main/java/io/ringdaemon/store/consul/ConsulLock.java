package io.ringdaemon.store.consul;

import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.store.consul.ConsulHttp.ConsulResponse;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.time.World;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import tools.jackson.databind.json.JsonMapper;

/**
 * A lock that uses Consul's sessions. All candidates share a key, and the session that has acquired
 * it holds the lock.
 *
 * <pre>
 *   free ──acquire──▶ session created, WAITING ──key free, acquired──▶ HELD ──key written again each third──┐
 *    ▲                  │ held by another: look again soon               ▲                                │
 *    └──release, refused┴───────── key no longer ours, or not written in time: lost ◀──────────────────────┘
 * </pre>
 *
 * <p>Consul ends a session one to two TTLs after its last renewal, and its shortest TTL is ten
 * seconds. To be faster, the holder also writes a count of its renewals into the key. A candidate
 * that sees no new count for {@link #RENEWAL_TIMEOUT} deletes the key, unless it has changed
 * meanwhile. Without candidates, the session frees the lock.
 *
 * <p><b>Guarantees:</b> those of {@link StoreLock}, also if the key is deleted. <b>Not
 * guaranteed:</b> a single holder while Consul loses data, or after somebody deletes the key by
 * hand. The holder then notices at its next renewal.
 *
 * <p><b>Threading, bounds:</b> as {@link StoreLock}; one session.
 */
public final class ConsulLock extends StoreLock {
  /** If a holder hasn't renewed the lock for this long, others may take it. */
  static final Duration RENEWAL_TIMEOUT = TableBackend.LOCK_TIME;

  /** The shortest that Consul accepts. */
  private static final Duration TTL = Duration.ofSeconds(10);

  /**
   * Applies after a session has expired, when its holder stopped leading long ago. The session has
   * no health checks, because a failed one would end it early.
   */
  private static final String LOCK_DELAY = "1s";

  private final ConsulHttp http;
  private final String key;
  private final String path;
  private final String candidate;
  private long lastRevision;
  private long lastChangeAt;

  /**
   * @param key of the lock, outside the rings' own keys
   * @param candidate written into the key, for people who read it
   */
  public ConsulLock(World world, ConsulBackend backend, String key, String candidate) {
    super(world, RENEWAL_TIMEOUT);
    this.http = backend.http();
    this.key = key;
    this.path = ConsulHttp.keyPath(key);
    this.candidate = candidate;
  }

  @Override
  protected Hold newHold(Runnable lost) {
    return new Session(lost);
  }

  @Override
  protected CompletableFuture<Boolean> isFree() {
    return http.get(path)
        .thenApply(Entry::of)
        .thenApplyAsync(
            entry -> entry.session().isEmpty() || isHolderSilent(entry.stored().revision()),
            world.loop());
  }

  /** Whether the key has been at {@code revision} for so long that its holder must be gone. */
  private boolean isHolderSilent(long revision) {
    if (revision != lastRevision) {
      lastRevision = revision;
      lastChangeAt = world.nanoTime();
    }
    return world.nanoTime() - lastChangeAt > RENEWAL_TIMEOUT.toNanos();
  }

  private CompletableFuture<ConsulResponse> sessionRequest(String operation) {
    return http.put("/v1/session/" + operation, new byte[0]);
  }

  private final class Session extends Hold {
    private String session = "";
    private long sessionUntil;
    private long renewals;

    private Session(Runnable lost) {
      super(lost);
    }

    @Override
    protected void start() {
      byte[] body =
          new JsonMapper()
              .createObjectNode()
              .put("Name", "ring-daemon " + candidate)
              .put("TTL", TTL.toSeconds() + "s")
              .put("LockDelay", LOCK_DELAY)
              .set("NodeChecks", new JsonMapper().createArrayNode())
              .toString()
              .getBytes(StandardCharsets.UTF_8);
      long sentAt = world.nanoTime();
      onLoop(
          http.put("/v1/session/create", body)
              .thenApply(answer -> Entry.json(answer).path("ID").asString("")),
          (id, failure) -> {
            if (failure != null) {
              fail(failure);
              return;
            }
            session = id;
            sessionUntil = sentAt + TTL.toNanos();
            if (isOver()) {
              revoke();
            } else {
              checkKey();
            }
          });
    }

    @Override
    protected void nextStep() {
      if (isHeld() || sessionUntil - world.nanoTime() < TTL.toNanos() / 2) {
        renew();
      } else {
        checkKey();
      }
    }

    @Override
    protected long expiresAt() {
      return isHeld() ? super.expiresAt() : sessionUntil;
    }

    /** Renews the session, while waiting and while holding the lock. */
    private void renew() {
      long sentAt = world.nanoTime();
      whenAnswered(
          sessionRequest("renew/" + session),
          answer -> {
            if (!answer.found()) {
              giveUp(new IllegalStateException("the session has ended"));
              return;
            }
            sessionUntil = sentAt + TTL.toNanos();
            if (isHeld()) {
              writeKey();
            } else {
              checkKey();
            }
          });
    }

    /** Acquires the key; as its holder, shows that this candidate is alive. */
    private void writeKey() {
      long sentAt = world.nanoTime();
      byte[] text = (candidate + " " + ++renewals).getBytes(StandardCharsets.UTF_8);
      whenAnswered(
          http.put(path + "?acquire=" + session, text),
          answer -> {
            if (answer.isTrue()) {
              extendFrom(sentAt);
              confirmHeld();
            } else if (isHeld()) {
              giveUp(new IllegalStateException("its key was taken"));
            } else {
              continueAfter(RETRY_PAUSE); // another candidate was faster
            }
          });
    }

    /** Checks who holds the key, and whether the holder is alive. */
    private void checkKey() {
      whenAnswered(
          http.get(path).thenApply(Entry::of),
          entry -> {
            if (entry.session().isEmpty() || entry.session().equals(session)) {
              writeKey();
            } else {
              deleteIfHolderSilent(entry.stored().revision());
            }
          });
    }

    private void deleteIfHolderSilent(long revision) {
      if (isHolderSilent(revision)) {
        onLoop(
            http.delete(path + "?cas=" + revision),
            (answer, failure) -> {
              if (!isOver()) {
                continueAfter(failure == null ? Duration.ZERO : RETRY_PAUSE);
              }
            });
      } else {
        continueAfter(RETRY_PAUSE);
      }
    }

    @Override
    protected CompletionStage<Long> commit(TableBackend.Transaction transaction) {
      return ConsulTransaction.commit(http, key, session, transaction);
    }

    @Override
    protected Throwable toReportedFailure(Throwable failure) {
      return failure instanceof StoreException || failure.getCause() == null
          ? failure
          : failure.getCause();
    }

    @Override
    protected void releaseLock(boolean wasHeld, CompletableFuture<Void> released) {
      if (!wasHeld) { // a session under way is destroyed when it arrives
        revoke();
        released.complete(null);
        return;
      }
      onLoop(
          http.put(path + "?release=" + session, candidate.getBytes(StandardCharsets.UTF_8)),
          (answer, failure) -> {
            revoke();
            completeRelease(released, failure);
          });
    }

    @Override
    protected void revoke() {
      if (!session.isEmpty()) {
        onLoop(sessionRequest("destroy/" + session), (answer, failure) -> {});
      }
    }
  }
}
