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
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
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
import java.util.function.Function;

/** Shows who holds which lock and the sessions behind them, and destroys sessions. */
record LocksPage(DaemonState state, LockService locks) {
  private record Lock(String name, LockedKey key, Optional<Session> holder) {}

  private record Client(String id, Session session) {
    String label() {
      return session.name().isEmpty() ? id : session.name();
    }
  }

  FeaturePage show(Feature.Summary summary) {
    LockTable table = locks.view().table();
    Instant now = state.snapshot().node().now();
    List<Lock> acquired = new ArrayList<>();
    List<Client> clients = new ArrayList<>();
    Map<String, List<String>> held = new HashMap<>(); // keys by session
    for (LockEntry entry : table.entries()) {
      if (entry.content() instanceof LockedKey key && key.lockIndex() > 0) {
        held.computeIfAbsent(key.session(), any -> new ArrayList<>()).add(entry.name());
        acquired.add(new Lock(entry.name(), key, table.session(key.session())));
      } else if (entry.content() instanceof Session session) {
        clients.add(new Client(entry.name(), session));
      }
    }
    String subject =
        "Consul clients hold these locks. The leader of ring %s grants them. %s"
            .formatted(locks.ring(), guarantee());
    List<Table<?>> tables =
        List.of(
            keys(acquired, now), sessions(clients, it -> held.getOrDefault(it.id, List.of()), now));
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
    return new FeaturePage(summary, subject, FeaturePage.problemsOr(summary, well), tiles, tables);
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

  private Table<Lock> keys(List<Lock> acquired, Instant now) {
    return new Table<>("Keys", "No client has acquired a key.", acquired)
        .text("Key", Lock::name)
        .status(
            "Status",
            it -> it.holder.isPresent() ? Finding.Level.WELL : Finding.Level.NOTICE,
            it ->
                it.holder.isPresent()
                    ? "held"
                    : delay(it, now).isEmpty() ? "released" : "lock-delay",
            it -> delay(it, now))
        .text(
            "Session",
            it ->
                it.holder.map(session -> new Client(it.key.session(), session).label()).orElse(""),
            it ->
                it.holder
                    .filter(session -> !session.name().isEmpty())
                    .map(any -> it.key.session())
                    .orElse(""))
        .text("Node", it -> it.holder.map(Session::node).orElse(""))
        .number("Times acquired", it -> it.key.lockIndex())
        .number("Waiting here", it -> locks.waiting(it.name));
  }

  /** Empty unless a lock-delay keeps the key from being acquired. */
  private static String delay(Lock lock, Instant now) {
    Instant end = Instant.ofEpochMilli(lock.key.delayedUntil());
    return lock.holder.isEmpty() && end.isAfter(now) ? "free " + When.of(end, now).relative() : "";
  }

  private Table<Client> sessions(
      List<Client> clients, Function<Client, List<String>> keys, Instant now) {
    return new Table<>("Sessions", "No sessions.", clients)
        .text("Session", Client::label, it -> it.session.name().isEmpty() ? "" : it.id)
        .text("Node", it -> it.session.node())
        .text(
            "Keys",
            it -> Wording.names(keys.apply(it)),
            it -> it.session.deletes() ? "deleted at its end" : "")
        .time("Created", now, it -> Instant.ofEpochMilli(it.session.createIndex() / 1_000))
        .text("TTL", it -> unlessZero(it.session.ttl()))
        .text("Time left", this::timeLeft, this::aboutTimeLeft)
        .searchAlso(it -> String.join("\n", keys.apply(it)))
        .actions(it -> List.of(destruction(it, keys.apply(it))));
  }

  private String timeLeft(Client client) {
    if (client.session.ttl().isZero()) {
      return "No limit";
    }
    Duration left = locks.timeLeft(client.id);
    return left.isZero() ? "Not known here" : Wording.age(left);
  }

  private String aboutTimeLeft(Client client) {
    if (client.session.ttl().isZero()) {
      return "it has no TTL";
    }
    return locks.timeLeft(client.id).isZero() ? "only the leader counts it" : "up to twice the TTL";
  }

  private static Table.Action destruction(Client client, List<String> keys) {
    String loss =
        keys.isEmpty()
            ? "It holds no key now."
            : "This %s %s."
                .formatted(client.session.deletes() ? "deletes" : "releases", Wording.names(keys));
    return new Table.Action("Destroy", client.label(), Map.of("session", client.id))
        .losing(
            loss,
            "The session %s was created on %s.".formatted(client.id, client.session.node()),
            "Its client isn't stopped. It may still work when another one gets its lock.");
  }

  private static String unlessZero(Duration time) {
    return time.isZero() ? "" : Wording.age(time);
  }

  /** Destroys the session {@code session} of a form; its locks are free after their lock-delay. */
  CompletionStage<String> destroy(Request request) {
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
        .thenApply(done -> "The session " + session + " was destroyed.");
  }
}
