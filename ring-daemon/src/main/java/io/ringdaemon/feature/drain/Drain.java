package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.disk.FileFacts;
import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.election.Majority;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Hands over the lead, keys and other work of this host, and says what is left. A host stays
 * drained when it restarts.
 */
public final class Drain implements Feature {
  private static final String FILE = "drained";

  private record Status(
      boolean drained, List<String> remaining, List<String> warnings, List<String> unconfirmed) {}

  /**
   * The rings of applications: how to drain this host's instances, and how far they have come after
   * a given time.
   */
  record Applications(Consumer<Boolean> drain, Function<Duration, Handovers> handovers) {}

  private final World world;
  private final WorkQueue queue;
  private final List<RingMember> members;
  private final Applications applications;
  private final Supplier<Stream<String>> work;
  private final Supplier<Stream<String>> stranded;
  private final Supplier<List<String>> obstacles;
  private final Function<Boolean, CompletionStage<Void>> save;
  private volatile boolean drained;
  private long asked; // elapsed time at the last request to drain

  Drain(
      World world,
      List<RingMember> members,
      Applications applications,
      Supplier<Stream<String>> work,
      Supplier<Stream<String>> stranded,
      Supplier<List<String>> obstacles,
      Function<Boolean, CompletionStage<Void>> save) {
    this.obstacles = obstacles;
    this.world = world;
    this.queue = WorkQueue.of(world.loop());
    this.members = members;
    this.applications = applications;
    this.work = work;
    this.stranded = stranded;
    this.save = save;
  }

  /** Reads a file, so it blocks. {@code features} may still grow. */
  public static Feature start(
      NodeContext node,
      Map<String, RingRuntime> rings,
      ApplicationRings applications,
      List<Feature> features) {
    Path file = node.dataDir().resolve(FILE);
    Drain drain =
        new Drain(
            node.world(),
            rings.values().stream().map(RingRuntime::member).toList(),
            new Applications(
                applications::drain,
                waited ->
                    Handovers.of(
                        applications.views(),
                        applications
                            .registrar()
                            .map(Registrar::unfinishedHandovers)
                            .orElse(List.of()),
                        applications.loading(),
                        waited)),
            () ->
                Stream.concat(
                    rings.values().stream().flatMap(ring -> ring.work().stream()),
                    features.stream().flatMap(feature -> feature.work().stream())),
            () -> features.stream().flatMap(feature -> feature.strandedWork().stream()),
            () -> rings.values().stream().flatMap(ring -> ring.obstacleToDrain().stream()).toList(),
            on -> node.dataDir().write(file, () -> on ? "drained\n" : ""));
    if (FileFacts.size(file) > 0) {
      node.world().loop().execute(() -> drain.set(true)); // in a lane, the rings could start first
    }
    return drain;
  }

  private void set(boolean on) {
    drained = on;
    asked = world.nanoTime();
    members.forEach(member -> member.drain(on));
    applications.drain.accept(on);
  }

  /** Each ring reports its drained instances. */
  @Override
  public Optional<Summary> summary() {
    return Optional.empty();
  }

  @Override
  public void routes(Router router, DaemonState state) {
    router
        .get(
            "/api/v1/drain",
            request ->
                queue.call(
                    Ticket.of(Lane.OPERATIONS), request.clientHasGone(), () -> status(List.of())))
        .on("PUT", "/api/v1/drain", request -> change(request, true))
        .on("DELETE", "/api/v1/drain", request -> change(request, false));
  }

  /** A broken disk is a reason to drain a host, so it is only a warning. */
  private CompletionStage<Response> change(Request request, boolean on) {
    return queue.submit(Ticket.of(Lane.OPERATIONS), request.clientHasGone(), () -> setAndSave(on));
  }

  private CompletionStage<Response> setAndSave(boolean on) {
    set(on);
    return save.apply(on)
        .handleAsync(
            (saved, failure) ->
                status(
                    failure == null
                        ? List.of()
                        : List.of(
                            "A restart undoes this, because it can't be saved: "
                                + Failures.message(failure))),
            step -> queue.execute(Lane.OPERATIONS, step));
  }

  private Response status(List<String> more) {
    List<String> warnings = new ArrayList<>(more);
    if (drained && warnings.addAll(obstacles.get())) {
      // What remains would be judged by an old copy, and waiting for it would never end.
      return Json.response(200, new Status(true, List.of(), warnings, List.of()));
    }
    stranded.get().forEach(warnings::add);
    List<String> remaining = new ArrayList<>(work.get().toList());
    for (RingMember member : drained ? members : List.<RingMember>of()) {
      Ring ring = member.ring();
      if (member.lifecycler().isPresent()
          && ring.instances().stream()
              .noneMatch(
                  one ->
                      one.serves(Operation.LIVE) && !one.id().equals(member.config().selfId()))) {
        warnings.add("No other instance of the ring " + ring.name() + " can take over.");
      }
      if (member.majority().isPresent()) {
        Majority votes = member.majority().get();
        Majority.Departure departure = votes.departure(leaving(ring));
        if (departure.undecided()) {
          remaining.add("The other voters of the ring " + ring.name() + " aren't ready yet.");
        }
        for (String warning : departure.warnings()) {
          warnings.add(
              "The ring %s needs %d voters, and %s."
                  .formatted(ring.name(), votes.needed(), warning));
        }
      }
    }
    List<String> unconfirmed = List.of();
    if (drained) {
      Handovers handovers =
          applications.handovers.apply(Duration.ofNanos(world.nanoTime() - asked));
      remaining.addAll(handovers.remaining());
      warnings.addAll(handovers.warnings());
      unconfirmed = handovers.unconfirmed();
    }
    return Json.response(200, new Status(drained, remaining, warnings, unconfirmed));
  }

  /** The nodes that are restarting or drained. Older voters don't say so in their answers. */
  private static Set<String> leaving(Ring ring) {
    return ring.instances().stream()
        .map(one -> one.desc().origin())
        .filter(it -> it.restart().isPresent() || it.failingCheck().equals(Origin.DRAINED))
        .map(it -> it.node().name())
        .collect(Collectors.toSet());
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
