package io.ringdaemon.feature.workers;

import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.internal.Cause;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.pool.internal.Term;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.Card;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.FeaturePage.Output;
import io.ringdaemon.web.page.Table;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** What the pages of pools and elections say about who had an item, when, and why that ended. */
public record Terms(PoolView pool, Instant now) {
  /** Said of a worker that has stopped renewing its lease, until that has ended. */
  public static final String SILENT = "silent";

  /** {@code ended} is empty for the present term. */
  private record Row(String worker, String host, long epoch, Optional<Term> ended) {}

  public static Terms of(PoolRing ring, PoolView pool) {
    return new Terms(pool, ring.world().now());
  }

  /** The last term of an item that has ended. */
  public Optional<Term> last(String item) {
    return pool.formerTerms(item).stream().findFirst();
  }

  /** The item's worker, if it is {@link #SILENT}. */
  public static Optional<PoolWorker> silentWorker(PoolView.ItemView item) {
    return item.worker().filter(worker -> !Pool.isResponsive(worker));
  }

  public static Level level(Term term) {
    return term.cause().isFault() ? Level.WARNING : Level.NOTICE;
  }

  /** The worker, and its host. */
  public static String who(String worker, String host) {
    return Wording.shown(worker) + " on " + Wording.shown(host);
  }

  /** Since when the item's worker has it, and how the term before ended. May be empty. */
  public String story(PoolView.ItemView item, String hadIt) {
    Optional<PoolWorker> silent = silentWorker(item);
    if (silent.isPresent()) {
      return "%s %s last, and has stopped renewing its lease."
          .formatted(who(silent.get().getId(), silent.get().getNode()), hadIt);
    }
    String since =
        item.since()
            .filter(any -> item.status() == PoolView.Status.HELD)
            .map(it -> "Since " + When.at(it, now) + ". ")
            .orElse("");
    String before =
        last(item.name())
            .map(term ->
                "Before, %s %s %s".formatted(who(term.worker(), term.host()), hadIt, ending(term)))
            .orElse("");
    return (since + before).strip();
  }

  /** The end of a sentence about a term. */
  public String ending(Term term) {
    return "until %s. Cause: %s (%s)."
        .formatted(When.at(term.until(), now), term.cause().word(), term.cause().explanation());
  }

  /** The present and former terms of an item. {@code href} gives the page of a worker. */
  public Table<?> table(PoolView.ItemView item, String worker, UnaryOperator<String> href) {
    boolean isSilent = silentWorker(item).isPresent();
    List<Row> rows = new ArrayList<>();
    item.worker()
        .ifPresent(
            it -> rows.add(new Row(it.getId(), it.getNode(), item.epoch(), Optional.empty())));
    pool.formerTerms(item.name())
        .forEach(it -> rows.add(new Row(it.worker(), it.host(), it.epoch(), Optional.of(it))));
    return new Table<>("Last terms", "None is known.", rows)
        .time("From", now, it -> Instant.ofEpochMilli(it.epoch))
        .timeIfAny("Until", now, it -> it.ended.map(Term::until))
        .link(worker, Row::worker, it -> "on " + it.host, it -> href.apply(it.worker))
        .status(
            "Outcome",
            it -> it.ended.map(Terms::level).orElse(isSilent ? Level.WARNING : Level.WELL),
            it -> it.ended.map(term -> term.cause().word()).orElse(isSilent ? SILENT : "ongoing"),
            it ->
                it.ended
                    .map(term -> term.cause().explanation())
                    .orElse(isSilent ? "its lease runs out" : ""))
        .text("Epoch", it -> Long.toString(it.epoch));
  }

  /** Empty unless the item is failing. */
  public static Optional<Output> error(PoolView.ItemView item, boolean operator) {
    String note = operator ? "" : "Only operators can see all of it.";
    return item.failure().map(any -> new Output("Error", note, item.reason(operator)));
  }

  /** The events in which a host's workers lost their items without giving them up. */
  public List<Card.Takeover> takeovers(String name, Function<PoolEvent, String> href) {
    return pool.events().stream()
        .filter(event -> event.cause().filter(Terms::isLoss).isPresent())
        .map(it -> new Card.Takeover(name, href.apply(it), it.host(), it.at(), it.text()))
        .toList();
  }

  /** Whether the death of a host can be behind it. */
  public static boolean isLoss(Cause cause) {
    return cause == Cause.LEASE_ENDED || cause == Cause.CRASHED;
  }
}
