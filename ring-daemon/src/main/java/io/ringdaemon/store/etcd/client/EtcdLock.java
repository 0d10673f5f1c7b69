package io.ringdaemon.store.etcd.client;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Txn;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * A lock that uses etcd's leases. Each candidate puts a key under a common prefix, attached to its
 * lease. The key with the lowest create revision holds the lock.
 *
 * <pre>
 *   free ──acquire──▶ lease granted, key put ──no earlier key──▶ held ──renewed each third of the TTL──┐
 *    ▲                        │ an earlier one: look again soon              ▲                         │
 *    └──release, refused──────┴──────── lease or key gone, or not renewed in time: lost ◀──────────────┘
 * </pre>
 *
 * <p><b>Guarantees:</b> those of {@link StoreLock}. The holder also checks its key, because a lease
 * can outlive it. <b>Not guaranteed:</b> a single holder while etcd loses data.
 *
 * <p><b>Threading, bounds:</b> as {@link StoreLock}; one lease.
 */
public final class EtcdLock extends StoreLock {
  static final Duration TTL = TableBackend.LOCK_TIME;

  private final EtcdConfig config;
  private final Client client;
  private final String prefix;
  private final ByteSequence candidate;

  /**
   * @param prefix of all candidates' keys, outside the rings' own keys
   * @param candidate written into the key, for people who read it
   */
  public EtcdLock(World world, EtcdBackend backend, String prefix, String candidate) {
    super(world, TTL);
    this.config = backend.config();
    this.client = backend.client();
    this.prefix = prefix;
    this.candidate = EtcdClient.bytes(candidate);
  }

  @Override
  protected Hold newHold(Runnable lost) {
    return new Lease(lost);
  }

  @Override
  protected CompletableFuture<Boolean> isFree() {
    GetOption any = GetOption.builder().isPrefix(true).withCountOnly(true).build();
    return client
        .getKVClient()
        .get(EtcdClient.bytes(prefix), any)
        .thenApply(found -> found.getCount() == 0);
  }

  /** Empty if the lease no longer exists. Fails again with any other failure. */
  private static OptionalLong emptyIfExpired(Throwable failure) {
    Throwable cause = Failures.unwrapped(failure);
    if (cause instanceof EtcdException etcd && etcd.getErrorCode() == ErrorCode.NOT_FOUND) {
      return OptionalLong.empty();
    }
    throw new CompletionException(cause);
  }

  private final class Lease extends Hold {
    private long lease;
    private long revision;

    private Lease(Runnable lost) {
      super(lost);
    }

    @Override
    protected void start() {
      long sentAt = world.nanoTime();
      onLoop(
          client.getLeaseClient().grant(TTL.toSeconds()),
          (granted, failure) -> {
            if (failure != null) {
              fail(failure);
              return;
            }
            lease = granted.getID();
            extendFrom(sentAt);
            if (isOver()) {
              revoke();
            } else {
              put();
            }
          });
    }

    private ByteSequence key() {
      return EtcdClient.bytes(prefix + Long.toHexString(lease));
    }

    private void put() {
      onLoop(
          client
              .getKVClient()
              .put(key(), candidate, PutOption.builder().withLeaseId(lease).build()),
          (answer, failure) -> {
            if (failure != null) {
              fail(failure);
            } else {
              revision = answer.getHeader().getRevision();
              if (!isOver()) {
                nextStep();
              }
            }
          });
    }

    /** Renews the lease, then checks the keys, while waiting and while holding the lock. */
    @Override
    protected void nextStep() {
      long sentAt = world.nanoTime();
      whenAnswered(
          client
              .getLeaseClient()
              .keepAliveOnce(lease)
              .thenApply(it ->
                  it.getTTL() > 0
                      ? OptionalLong.of(it.getHeader().getRaftTerm())
                      : OptionalLong.empty())
              .exceptionally(EtcdLock::emptyIfExpired),
          term ->
              term.ifPresentOrElse(
                  it -> checkKeys(sentAt, it),
                  () -> giveUp(new IllegalStateException("the lease has ended"))));
    }

    /**
     * Checks that our key still exists, and whether there is an earlier one.
     *
     * <p>Only this read extends the lock. etcd's leader confirms a renewal without asking the
     * others, also if it hangs and they have replaced it. A majority confirms the read. If that is
     * in the renewal's term, the renewal has reached the true leader. A proxy may give no term.
     */
    private void checkKeys(long renewedAt, long renewalTerm) {
      ByteSequence all = EtcdClient.bytes(prefix);
      GetOption earlier =
          GetOption.builder()
              .isPrefix(true)
              .withMaxCreateRevision(revision - 1)
              .withKeysOnly(true) // a count would be of all, whatever their revision
              .withLimit(1)
              .build();
      whenAnswered(
          client
              .getKVClient()
              .txn()
              .Then(Op.get(key(), GetOption.DEFAULT), Op.get(all, earlier))
              .commit(),
          answer -> {
            if (!ownsKey(answer)) {
              giveUp(new IllegalStateException("its key was removed"));
            } else if (renewalTerm != 0 && answer.getHeader().getRaftTerm() != renewalTerm) {
              continueAfter(Duration.ZERO);
            } else {
              extendFrom(renewedAt);
              if (answer.getGetResponses().get(1).getKvs().isEmpty()) {
                confirmHeld();
              } else {
                continueAfter(RETRY_PAUSE);
              }
            }
          });
    }

    private boolean ownsKey(TxnResponse answer) {
      List<KeyValue> found = answer.getGetResponses().getFirst().getKvs();
      return found.size() == 1 && found.getFirst().getCreateRevision() == revision;
    }

    /** A key that has once been the earliest stays so for as long as it exists. */
    @Override
    protected CompletionStage<Long> commit(TableBackend.Transaction transaction) {
      Txn txn =
          client
              .getKVClient()
              .txn()
              .If(new Cmp(key(), Cmp.Op.EQUAL, CmpTarget.createRevision(revision)));
      transaction
          .guards()
          .forEach((guard, expected) ->
              txn.If(
                  new Cmp(EtcdClient.bytes(guard), Cmp.Op.EQUAL, CmpTarget.modRevision(expected))));
      transaction
          .changes()
          .forEach((key, value) ->
              txn.Then(
                  value.isPresent()
                      ? Op.put(
                          EtcdClient.bytes(key), ByteSequence.from(value.get()), PutOption.DEFAULT)
                      : Op.delete(EtcdClient.bytes(key), DeleteOption.DEFAULT)));
      return txn.commit()
          .handle((answer, failure) -> {
            if (failure != null || !answer.isSucceeded()) {
              throw failure == null ? fenced() : EtcdFailure.of(config, failure);
            }
            return answer.getHeader().getRevision();
          });
    }

    @Override
    protected Throwable toReportedFailure(Throwable failure) {
      return EtcdFailure.of(config, failure);
    }

    @Override
    protected void releaseLock(boolean wasHeld, CompletableFuture<Void> released) {
      if (lease == 0) {
        released.complete(null); // a grant under way is revoked when it arrives
      } else {
        onLoop(
            client.getLeaseClient().revoke(lease),
            (answer, failure) -> completeRelease(released, failure));
      }
    }

    @Override
    protected void revoke() {
      if (lease != 0) {
        onLoop(client.getLeaseClient().revoke(lease), (answer, failure) -> {});
      }
    }
  }
}
