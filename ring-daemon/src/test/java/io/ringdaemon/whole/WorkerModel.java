package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.Candidates;
import io.ringdaemon.client.WorkerSession;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.time.Loop;
import io.ringdaemon.web.TextResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A pool's worker or an election's candidate: the library's real {@link WorkerSession}, over HTTP.
 * Its tasks end within half a second.
 */
final class WorkerModel extends Program {
  /** In milliseconds. */
  record Times(long lease, long stopTime) {
    static final Times DEFAULT = new Times(15_000, 2_000);
  }

  private final String path;
  private final String prefix;
  private final Times times;
  private final WorkerSession session;
  private final Predicate<String> isListed;
  private final List<WorkerSession.Request> underWay = new ArrayList<>();
  private final Map<String, WorkerSession.Action> tasks = new TreeMap<>(); // that run, by item
  private Loop.Timer timer = () -> {};

  private WorkerModel(Workload work, SimHost host, PoolKind kind, Times times) {
    super(work.cluster, host, work.ledger);
    boolean isPool = kind == PoolKind.POOL;
    this.path =
        "/api/v1/%s/%s-%s"
            .formatted(
                isPool ? "pools/cameras/workers" : "elections/billing/candidates", host, newId());
    this.session =
        isPool
            ? new WorkerSession(newId(), times.stopTime)
            : Candidates.session(newId(), times.stopTime);
    this.times = times;
    this.prefix = isPool ? "" : "billing-";
    this.isListed = item -> !isPool || work.items().contains(item);
  }

  static WorkerModel ofPool(Workload work, SimHost host) {
    return new WorkerModel(work, host, PoolKind.POOL, Times.DEFAULT);
  }

  static WorkerModel ofElection(Workload work, SimHost host, Times times) {
    return new WorkerModel(work, host, PoolKind.ELECTION, times);
  }

  @Override
  void begin() {
    advance();
  }

  @Override
  void onStop() {
    session.leave();
    advance();
  }

  @Override
  boolean mustGoOn(String work) {
    return isListed.test(work);
  }

  private long now() {
    return loop.nanoTime() / 1_000_000;
  }

  private void advance() {
    timer.cancel();
    for (WorkerSession.Action action : session.advance(now())) {
      if (action.kind() == WorkerSession.Action.Kind.START) {
        start(action);
      } else if (action.kind() == WorkerSession.Action.Kind.STOP
          && tasks.remove(action.item()) != null) {
        loop.after(cluster.between(0, 500), () -> onReturned(action.item(), ""));
      }
    }
    if (session.hasLeft()) {
      var _ =
          host.send(
              "DELETE", path + "?incarnation=" + session.incarnation(), "", Duration.ofSeconds(5));
      kill();
      return;
    }
    if (mayAsk() && session.requestAt() <= now()) {
      ask(session.request(now()));
    }
    long wake = Math.min(session.advanceAt(), mayAsk() ? session.requestAt() : WorkerSession.NEVER);
    if (wake != WorkerSession.NEVER) {
      timer = loop.after(Duration.ofMillis(Math.max(1, wake - now())), this::advance);
    }
  }

  /** A task that fails does no work, so the ledger doesn't hear of it. */
  private void start(WorkerSession.Action task) {
    tasks.put(task.item(), task);
    if (prefix.isEmpty() && !host.failsItemsAfter.isZero()) {
      loop.after(
          host.failsItemsAfter,
          () -> {
            if (tasks.remove(task.item(), task)) {
              onReturned(task.item(), "exit code 1");
            }
          });
    } else {
      ledger.onStart(prefix + task.item(), task.epoch(), this);
    }
  }

  private void onReturned(String item, String failure) {
    if (ledger.holdersOf(prefix + item).contains(this)) {
      ledger.onEnd(prefix + item, this);
    }
    session.onReturned(item, failure, now());
    advance();
  }

  private boolean mayAsk() {
    return underWay.isEmpty()
        || (underWay.size() == 1 && underWay.get(0).waits() && session.hasNews());
  }

  private void ask(WorkerSession.Request request) {
    ObjectNode body =
        JsonMapper.shared()
            .createObjectNode()
            .put("incarnation", request.incarnation())
            .put("seen", request.seen())
            .put("stopTime", times.stopTime + "ms")
            .put("lease", times.lease + "ms");
    body.putPOJO("released", new TreeMap<>(request.released()));
    if (!request.failed().isEmpty()) {
      body.putPOJO("failed", new TreeMap<>(request.failed()));
    }
    if (request.leaving()) {
      body.put("max", 0);
    }
    if (!request.previous().isEmpty()) {
      body.put("previous", request.previous());
    }
    underWay.add(request);
    send(
        "POST",
        path + (request.waits() ? "?wait=3s" : "?wait=0s"),
        JsonMapper.shared().writeValueAsString(body),
        Duration.ofSeconds(8),
        answer -> onAnswer(request, answer));
  }

  private void onAnswer(WorkerSession.Request request, TextResponse answer) {
    assertThat(answer.status()).as(answer::body).isIn(0, 200, 404, 409, 410, 503, 504);
    underWay.remove(request);
    if (answer.status() == 200) {
      JsonNode body = WholeCluster.json(answer);
      session.onAnswer(
          request,
          new WorkerSession.Answer(
              body.path("version").asLong(),
              body.path("leaseMillis").asLong(),
              epochs(body.path("hold")),
              epochs(body.path("release"))),
          now());
    } else {
      session.onFailure(request, answer.status() == 410, now());
    }
    advance();
  }

  private static Map<String, Long> epochs(JsonNode items) {
    Map<String, Long> epochs = new TreeMap<>();
    items.forEachEntry((item, epoch) -> epochs.put(item, epoch.asLong()));
    return epochs;
  }
}
