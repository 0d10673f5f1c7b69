package io.ringdaemon.web.api;

import io.ringdaemon.web.Changes;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.NodeStatus.NotReady;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.HostForgetting;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;

/** This node and the other nodes of the cluster. */
final class NodeApi {
  private static final System.Logger log = System.getLogger(NodeApi.class.getName());
  private static final int MAX_ADDRESSES = 100;

  private record Member(
      String name,
      String address,
      String httpAddress,
      String status,
      @Nullable String zone,
      String lastContactAt,
      String statusChangedAt,
      String startedAt,
      String version,
      boolean isSelf,
      @Nullable Long protocolLevel,
      @Nullable String committedAt,
      @Nullable Double roundTripMillis,
      @Nullable String reachedThrough) {
    static Member of(MemberStatus member) {
      return new Member(
          member.name(),
          member.addr(),
          member.httpAddress(),
          member.state().equals("dead") ? "down" : member.state(),
          Json.orNull(member.zone()),
          Json.time(member.lastContact()),
          Json.time(member.since()),
          Json.time(member.life()),
          member.build().version(),
          member.self(),
          member.build().protocolLevel().orElse(null),
          member.build().committedAt().map(Json::time).orElse(null),
          member.roundTrip().map(it -> Math.round(it.toNanos() / 1e5) / 10.0).orElse(null),
          member.relay().orElse(null));
    }
  }

  private record Members(List<Member> members) {}

  private record ForgottenInstance(String ring, String id) {}

  private record ForgottenHost(
      List<ForgottenInstance> forgotten, boolean maintenanceEnded, List<String> remaining) {}

  private record Join(@Nullable List<@Nullable String> addresses) {}

  private record JoinResult(String address, boolean connected, @Nullable String reason) {}

  private record Joined(int connectedCount, List<JoinResult> results) {
    private static Joined of(Map<String, String> outcome) {
      List<JoinResult> results =
          outcome.entrySet().stream()
              .map(one ->
                  new JoinResult(
                      one.getKey(), one.getValue().isEmpty(), Json.orNull(one.getValue())))
              .toList();
      return new Joined((int) results.stream().filter(JoinResult::connected).count(), results);
    }
  }

  private record Status(String status) {}

  private record Version(
      String name,
      String version,
      String java,
      String node,
      @Nullable Long protocolLevel,
      @Nullable String committedAt) {}

  private final Service service;

  NodeApi(Service service) {
    this.service = service;
  }

  Response members(Request request) {
    // The API has no status for a host that is neither heard nor down.
    Stream<MemberStatus> known =
        service.snapshot().members().stream()
            .filter(it -> !it.state().equals(MemberStatus.UNHEARD));
    return Json.response(200, new Members(known.map(Member::of).toList()));
  }

  CompletionStage<Response> forget(Request request) {
    HostForgetting plan = HostForgetting.of(service.snapshot(), request.pathParam("name"));
    List<ForgottenInstance> instances =
        plan.instances().entrySet().stream()
            .flatMap(ring ->
                ring.getValue().stream().map(id -> new ForgottenInstance(ring.getKey(), id)))
            .toList();
    return plan.run(
            service,
            new Changes.Terms(request.actor() + " (API)", List.of(), "", request.clientHasGone()))
        .thenApply(done ->
            Json.response(200, new ForgottenHost(instances, plan.maintenance(), plan.remaining())));
  }

  Response otherRings(Request request) {
    return Json.response(200, Map.of("rings", service.otherRings(request.pathParam("id"))));
  }

  CompletionStage<Response> join(Request request) {
    List<@Nullable String> addresses = Json.read(request.body().text(), Join.class).addresses();
    if (addresses == null || addresses.isEmpty() || addresses.size() > MAX_ADDRESSES) {
      throw HttpProblem.invalidParameter(
          "addresses",
          "\"addresses\" must be a list of 1 to " + MAX_ADDRESSES + " addresses (host:port).");
    }
    for (String address : addresses) {
      if (address == null || address.isBlank()) {
        throw HttpProblem.invalidParameter(
            "addresses", "An address can't be empty. Use host:port.");
      }
    }
    return service
        .join(addresses.stream().map(String::valueOf).toList())
        .thenApply(outcome -> Json.response(200, Joined.of(outcome)));
  }

  /** Answers before the node has left, because afterwards it can't. */
  Response leave(Request request) {
    log.log(System.Logger.Level.INFO, "leaving: asked by " + request.actor());
    service
        .leave(request.actor())
        .whenComplete((done, failure) -> {
          if (failure != null) {
            log.log(System.Logger.Level.ERROR, "leaving failed", failure);
          }
        });
    return Json.response(202, new Status("leaving"));
  }

  Response live(Request request) {
    service
        .notLive()
        .ifPresent(reason -> {
          throw new HttpProblem(503, "Not live: " + reason).ofType("not-live");
        });
    return Response.text(200, "live\n");
  }

  Response ready(Request request) {
    Snapshot snapshot = service.snapshot();
    List<String> reasons = snapshot.node().notReady().stream().map(NotReady::text).toList();
    if (!request.mayRead()) {
      return Response.text(
          reasons.isEmpty() ? 200 : 503, reasons.isEmpty() ? "ready\n" : "not ready\n");
    }
    if (reasons.isEmpty()) {
      StringBuilder text = new StringBuilder("ready\n");
      snapshot
          .rings()
          .forEach(ring ->
              ring.alerts()
                  .forEach(
                      alert -> text.append("ring %s: %s\n".formatted(ring.name(), alert.what()))));
      return Response.text(200, text.toString());
    }
    throw new HttpProblem(503, "Not ready: " + String.join("; ", reasons))
        .ofType("not-ready")
        .with("reasons", reasons);
  }

  Response configuration(Request request) {
    return Response.of(200, "application/yaml; charset=utf-8", service.configuration().whole());
  }

  Response version(Request request) {
    NodeStatus node = service.snapshot().node();
    return Json.response(
        200,
        new Version(
            "ring-daemon",
            node.release(),
            System.getProperty("java.vm.name") + " " + Runtime.version(),
            node.name(),
            node.build().protocolLevel().orElse(null),
            node.build().committedAt().map(Json::time).orElse(null)));
  }

  /** Not on the event loop: the first call loads the JVM's management classes. */
  CompletionStage<Response> threads(Request request) {
    return CompletableFuture.supplyAsync(() -> Response.text(200, threadDump()));
  }

  /** The output of {@code jcmd PID Thread.print -l}: stacks, locks and deadlocks. */
  private static String threadDump() {
    try {
      Object dump =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "threadPrint",
                  new Object[] {new String[] {"-l"}},
                  new String[] {String[].class.getName()});
      return dump.toString();
    } catch (JMException e) {
      throw new IllegalStateException("this JVM has no diagnostic commands", e);
    }
  }
}
