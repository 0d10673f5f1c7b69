package io.ringdaemon.feature.locks;

import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockEntry;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockedKey;
import io.ringdaemon.lock.Session;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.PageRoutes;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Shows who holds which lock and the sessions behind them, and destroys sessions. */
record LocksPage(DaemonState state, LockService locks) {
  private record Lock(String name, LockedKey key, Optional<Session> holder) {}

  private record Client(String id, Session session) {
    String label() {
      return session.name().isEmpty() ? id : session.name();
    }
  }

  Response show(Feature.Summary summary, Request request) {
    LockTable table = locks.view().table();
    List<Lock> acquired = new ArrayList<>();
    List<Client> clients = new ArrayList<>();
    Map<String, Integer> held = new HashMap<>(); // number of keys by session
    for (LockEntry entry : table.entries()) {
      if (entry.content() instanceof LockedKey key && key.lockIndex() > 0) {
        held.merge(key.session(), 1, Integer::sum);
        acquired.add(new Lock(entry.name(), key, table.session(key.session())));
      } else if (entry.content() instanceof Session session) {
        clients.add(new Client(entry.name(), session));
      }
    }
    String subject =
        "Consul clients hold these locks. The leader of ring %s grants them. %s"
            .formatted(locks.ring(), guarantee());
    List<Table<?>> tables = List.of(keys(acquired), sessions(clients, held));
    long taken = acquired.stream().filter(it -> it.holder.isPresent()).count();
    long waiting = acquired.stream().mapToLong(it -> locks.waiting(it.name)).sum();
    List<Tile> tiles =
        List.of(
            new Tile(
                "Held",
                Wording.number(taken),
                "of " + Wording.count(acquired.size(), "key", "keys")),
            new Tile("Sessions", Wording.number(clients.size()), "on all nodes"),
            new Tile("Waiting", Wording.number(waiting), "clients of this node"),
            new Tile("Ring", locks.ring(), locks.strength()));
    String well =
        taken == 0 ? "No lock is held." : Wording.count(taken, "lock is", "locks are") + " held.";
    return new FeaturePage(summary, subject, FeaturePage.problemsOr(summary, well), tiles, tables)
        .render(state, request);
  }

  private String guarantee() {
    if (!locks.strength().equals("advisory")) {
      return "At most one client holds a lock, also during a network partition.";
    }
    boolean voted =
        state
            .ring(locks.ring())
            .flatMap(RingStatus::leadership)
            .filter(it -> it.strength().equals("strong"))
            .isPresent();
    return voted
        ? "During a network partition, only the side with a majority of voters does. A new leader can still miss a lock and grant it again, because these locks aren't strong."
        : "During a network partition, each side can grant the same lock.";
  }

  private Table<Lock> keys(List<Lock> acquired) {
    return new Table<>("Keys", "No client has acquired a key.", acquired)
        .text("Key", Lock::name)
        .status(
            "Status",
            it -> it.holder.isPresent() ? Finding.Level.WELL : Finding.Level.NOTICE,
            it -> it.holder.isPresent() ? "held" : "released",
            it -> "")
        .text(
            "Holder",
            it ->
                it.holder
                    .map(Session::name)
                    .filter(name -> !name.isEmpty())
                    .orElse(it.key.session()))
        .text("Node", it -> it.holder.map(Session::node).orElse(""))
        .number("Times acquired", it -> it.key.lockIndex())
        .number("Waiting here", it -> locks.waiting(it.name));
  }

  private Table<Client> sessions(List<Client> clients, Map<String, Integer> held) {
    Instant now = state.snapshot().node().now();
    return new Table<>("Sessions", "No sessions.", clients)
        .text("Session", Client::label)
        .text("Node", it -> it.session.node())
        .time("Created", now, it -> Instant.ofEpochMilli(it.session.createIndex() / 1_000))
        .text("TTL", it -> unlessZero(it.session.ttl()))
        .text("Time left", it -> unlessZero(locks.timeLeft(it.id)))
        .number("Keys", it -> held.getOrDefault(it.id, 0))
        .text("At its end", it -> it.session.deletes() ? "deletes its keys" : "releases its keys")
        .actions(
            it -> List.of(new Table.Action("Destroy", it.label(), true, Map.of("session", it.id))));
  }

  private static String unlessZero(Duration time) {
    return time.isZero() ? "" : Wording.age(time);
  }

  /** Destroys the session {@code session} of a form; its locks are free after their lock-delay. */
  CompletionStage<Response> destroy(Request request) {
    String session = request.form().text("session");
    if (locks.view().table().session(session).isEmpty()) {
      throw HttpProblem.notFound("There is no session " + session + ".");
    }
    return locks
        .submit(
            new LockCommand.DestroySession(session),
            request.actor() + " on the locks page",
            request.clientHasGone())
        .thenApply(PageRoutes::done)
        .thenApply(done -> FeaturePage.again());
  }
}
