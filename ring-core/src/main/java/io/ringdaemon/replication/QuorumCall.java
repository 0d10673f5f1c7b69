package io.ringdaemon.replication;

import io.ringdaemon.replication.QuorumFailedException.Failure;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Asks the instances of a replication set until a quorum has answered or can't be reached any more,
 * as dskit's {@code DoUntilQuorum} does.
 *
 * <pre>
 *   all are asked, or only as many as a quorum needs
 *     ├─ one fails: another is asked (by zones: at the first failure in a zone, whose other calls
 *     │  are cancelled);  the hedging delay has passed: one more is asked
 *     ├─ enough succeeded ──▶ their results; all other calls cancelled
 *     └─ too many failed, an error was terminal, or cancelled ──▶ failure; all calls cancelled
 * </pre>
 *
 * <p><b>Guarantees:</b> each successful result is either returned or passed to the cleanup, exactly
 * once, however late it arrives. <b>Not guaranteed:</b> that a cancelled call ends; that depends on
 * the request.
 *
 * <p><b>Threading:</b> confined to the loop; requests may complete, and {@link #cancel} may be
 * called, on any thread. {@link #result} completes on the loop. <b>Time:</b> injected; one timer
 * while there are more instances to ask. <b>Bounds:</b> each instance is asked at most once.
 */
public final class QuorumCall<T> {
  private final World world;
  private final List<Instance> instances;
  private final Request<T> request;
  private final QuorumOptions<T> options;
  private final Tracker tracker;
  private final List<Cancellation> calls = new ArrayList<>();
  private final TreeMap<Integer, Answer<T>> answers = new TreeMap<>();
  private final List<Failure> failures = new ArrayList<>();
  private final Deque<List<Integer>> waiting = new ArrayDeque<>();
  private final Deque<Runnable> events = new ArrayDeque<>();
  private final CompletableFuture<List<Answer<T>>> result = new CompletableFuture<>();
  private boolean handling;
  private boolean ended;
  private @Nullable PeriodicTask hedging;

  private QuorumCall(
      World world,
      ReplicationSet set,
      Request<T> request,
      QuorumOptions<T> options,
      Tracker tracker) {
    assert world.loop().inside() : "outside the loop";
    this.world = world;
    this.instances = set.instances();
    this.request = request;
    this.options = options;
    this.tracker = tracker;
    instances.forEach(instance -> calls.add(new Cancellation()));
  }

  /**
   * Asks instances as configured in {@code options}, and returns the answers of a quorum in the
   * order of the set. If the set counts zones, only answers of complete zones are returned.
   *
   * @throws IllegalArgumentException the set counts both zones and instances, or the zone sorter
   *     dropped or repeated a zone
   */
  public static <T> QuorumCall<T> untilQuorum(
      World world, ReplicationSet set, Request<T> request, QuorumOptions<T> options) {
    boolean byZone = set.maxUnavailableZones() > 0 || set.zoneAware();
    if (byZone && set.maxErrors() > 0) {
      throw new IllegalArgumentException(
          "a replication set that counts zones must have maxErrors 0, not " + set.maxErrors());
    }
    QuorumCall<T> call = new QuorumCall<>(world, set, request, options, new Tracker(set, byZone));
    List<List<Integer>> groups = call.tracker.groups(options.zones(), world.chance());
    int first = options.hedging().minimizeRequests() ? call.tracker.needed() : groups.size();
    call.waiting.addAll(groups.subList(first, groups.size()));
    call.begin(groups.subList(0, first));
    if (!call.waiting.isEmpty() && !call.ended && !options.hedging().delay().isZero()) {
      call.hedging = PeriodicTask.start(world, options.hedging().delay(), 0, call::onTick);
    }
    return call;
  }

  /**
   * The answers of a quorum. Fails with {@link QuorumFailedException} or {@link
   * CancellationException}.
   */
  public CompletionStage<List<Answer<T>>> result() {
    return result;
  }

  /** Cancels all calls and cleans up their results. Has no effect after the end. Any thread. */
  public void cancel() {
    onLoop(() -> fail(new CancellationException("the quorum call was cancelled")));
  }

  private void begin(List<List<Integer>> first) {
    handle(() -> {
      first.forEach(this::start);
      if (tracker.succeeded()) {
        succeed();
      }
    });
  }

  private void onLoop(Runnable event) {
    if (world.loop().inside()) {
      handle(event);
    } else {
      world.loop().execute(() -> handle(event));
    }
  }

  /** Handles events one after the other, even if a request completes while it is being sent. */
  private void handle(Runnable event) {
    events.add(event);
    if (handling) {
      return;
    }
    handling = true;
    try {
      for (Runnable next = events.poll(); next != null; next = events.poll()) {
        next.run();
      }
    } finally {
      handling = false;
    }
  }

  private void start(List<Integer> group) {
    for (int at : group) {
      CompletionStage<T> sent;
      try {
        sent = request.send(instances.get(at), calls.get(at));
      } catch (RuntimeException refused) {
        sent = CompletableFuture.failedFuture(refused);
      }
      var _ = sent.whenComplete((value, error) -> onLoop(() -> onAnswer(at, value, error)));
    }
  }

  private void startNext() {
    List<Integer> next = waiting.poll();
    if (next != null) {
      start(next);
    }
  }

  private void onTick() {
    handle(() -> {
      startNext();
      if (waiting.isEmpty() && hedging != null) {
        hedging.stop();
      }
    });
  }

  private void onAnswer(int at, T value, @Nullable Throwable error) {
    if (error != null) {
      if (!ended) {
        onError(at, Failures.unwrapped(error));
      }
    } else if (ended) {
      clean(value);
    } else {
      Answer<T> answer = new Answer<>(instances.get(at), value, calls.get(at));
      answers.put(at, answer);
      tracker.onSuccess(at);
      if (tracker.succeeded()) {
        succeed();
      }
    }
  }

  private void onError(int at, Throwable error) {
    Instance instance = instances.get(at);
    failures.add(new Failure(instance.id(), instance.zone(), error));
    // The error of a cancelled call is caused by the cancellation, so it isn't terminal.
    if (!calls.get(at).cancelled() && options.terminal().test(error)) {
      fail(failed(true, error));
      return;
    }
    boolean another = tracker.onFailure(at);
    if (tracker.failed()) {
      fail(failed(false, error));
      return;
    }
    tracker.uselessAfter(at).forEach(other -> calls.get(other).cancel());
    if (another) {
      startNext();
    }
  }

  private QuorumFailedException failed(boolean terminal, Throwable cause) {
    return new QuorumFailedException(
        tracker.unit(), tracker.needed(), tracker.allowed(), terminal, failures, cause);
  }

  private void succeed() {
    end();
    List<Answer<T>> returned = new ArrayList<>();
    answers.forEach((at, answer) -> {
      if (tracker.returns(at)) {
        returned.add(answer);
      } else {
        clean(answer.value());
      }
    });
    for (int at = 0; at < calls.size(); at++) {
      Answer<T> answer = answers.get(at);
      if (!options.keepCalls() || answer == null || !tracker.returns(at)) {
        calls.get(at).cancel();
      }
    }
    result.complete(returned);
  }

  private void fail(Throwable why) {
    if (!ended) {
      end();
      calls.forEach(Cancellation::cancel);
      answers.values().forEach(answer -> clean(answer.value()));
      result.completeExceptionally(why);
    }
  }

  private void end() {
    ended = true;
    waiting.clear();
    if (hedging != null) {
      hedging.stop();
    }
  }

  private void clean(T value) {
    guarded(world, () -> options.cleanup().accept(value));
  }

  /** Runs a caller's cleanup; the loop counts and logs its exceptions. */
  static void guarded(World world, Runnable cleanup) {
    try {
      cleanup.run();
    } catch (RuntimeException broken) {
      world
          .loop()
          .execute(() -> {
            throw broken;
          });
    }
  }
}
