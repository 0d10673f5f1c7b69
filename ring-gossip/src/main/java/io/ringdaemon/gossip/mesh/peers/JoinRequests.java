package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.gossip.mesh.JoinResult;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Contacts the seeds of a join request at once, and reports for each seed whether a node answered.
 * Confined to the loop. <b>Time:</b> 3 s. <b>Bounds:</b> 32 calls at once, 100 seeds each, 10
 * random addresses per seed.
 */
final class JoinRequests {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final int MAX_CALLS = 32;
  private static final int MAX_SEEDS = 100;
  private static final JoinResult UNREACHABLE = JoinResult.failed("unreachable");

  private final World world;
  private final Resolver resolver;
  private final BiConsumer<String, Wire.Delivery> contact;
  private final Set<Call> open = new LinkedHashSet<>();

  /** {@code contact} contacts an address. */
  JoinRequests(World world, Resolver resolver, BiConsumer<String, Wire.Delivery> contact) {
    this.world = world;
    this.resolver = resolver;
    this.contact = contact;
  }

  /** Completes with a result for each seed. */
  void join(List<String> seeds, CompletableFuture<Map<String, JoinResult>> answered) {
    if (open.size() >= MAX_CALLS || seeds.size() > MAX_SEEDS) {
      Map<String, JoinResult> refused = new LinkedHashMap<>();
      seeds.forEach(seed -> refused.put(seed, JoinResult.failed("too many at once")));
      answered.complete(refused);
      return;
    }
    Call call = new Call(answered);
    open.add(call);
    resolver.resolve(seeds).thenAccept(call::start);
  }

  /** Reports why an address could not be contacted. */
  void failed(String address, JoinResult why) {
    open.forEach(call -> call.why.computeIfPresent(address, (a, unknown) -> why));
  }

  private final class Call {
    private final CompletableFuture<Map<String, JoinResult>> answered;
    private final Map<String, JoinResult> outcome = new LinkedHashMap<>(); // by seed
    private final Map<String, JoinResult> why = new LinkedHashMap<>(); // by address
    private final Map<String, Integer> waiting = new LinkedHashMap<>(); // by seed: addresses
    private Loop.@Nullable Timer timer;

    private Call(CompletableFuture<Map<String, JoinResult>> answered) {
      this.answered = answered;
    }

    private void start(Map<String, Resolver.Resolved> found) {
      Map<String, List<String>> selected = new LinkedHashMap<>();
      found.forEach((seed, resolved) -> {
        if (resolved.addresses().isEmpty()) {
          outcome.put(seed, JoinResult.failed(resolved.problem()));
          return;
        }
        List<String> sampled =
            Resolver.sample(resolved.addresses(), Resolver.SAMPLE, world.chance());
        outcome.put(seed, JoinResult.failed("no answer within " + TIMEOUT.toSeconds() + " s"));
        waiting.put(seed, sampled.size());
        selected.put(seed, sampled);
        sampled.forEach(address -> why.put(address, UNREACHABLE));
      });
      timer = world.loop().after(TIMEOUT, this::finish);
      selected.forEach((seed, sampled) -> sampled.forEach(address -> dial(seed, address)));
      finishIfDone();
    }

    private void dial(String seed, String address) {
      contact.accept(
          address,
          Wire.Delivery.of(
              () -> world.loop().execute(() -> complete(seed, JoinResult.ANSWERED)),
              // later, because the reason in words is reported after the loss
              loss ->
                  world
                      .loop()
                      .execute(() -> complete(seed, why.getOrDefault(address, UNREACHABLE)))));
    }

    private void complete(String seed, JoinResult result) {
      int left = waiting.merge(seed, -1, Integer::sum);
      if (result.equals(JoinResult.ANSWERED) || !JoinResult.ANSWERED.equals(outcome.get(seed))) {
        outcome.put(seed, result);
      }
      if (left <= 0 || result.equals(JoinResult.ANSWERED)) {
        waiting.remove(seed);
      }
      finishIfDone();
    }

    private void finishIfDone() {
      if (waiting.isEmpty()) {
        finish();
      }
    }

    private void finish() {
      if (timer != null) {
        timer.cancel();
      }
      open.remove(this);
      answered.complete(new LinkedHashMap<>(outcome));
    }
  }

  /** Completes all open requests with the results so far. */
  void stop() {
    new ArrayList<>(open).forEach(Call::finish);
  }
}
