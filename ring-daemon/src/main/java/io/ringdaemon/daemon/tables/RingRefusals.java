package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.tables.RingChoice.Claim;
import io.ringdaemon.daemon.tables.RingChoice.Peer;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Says in words for operators why a {@link RingChoice} keeps this node from granting, and what to
 * do.
 *
 * @param title what it would grant, such as "locks"
 */
record RingRefusals(String title, RingChooser<?> chooser) {
  /** A host may have no use for pools, so some causes are only shown this long after a refusal. */
  static final long SHOWN_FOR = Duration.ofMinutes(1).toNanos();

  /**
   * Why this node grants nothing. {@code always}: whether it is shown without a refusal. Clients
   * aren't told the {@code names} of what is affected, because their accounts may be limited.
   */
  record Refusal(String cause, String action, boolean always, List<String> names) {
    Refusal(String cause, String action, boolean always) {
      this(cause, action, always, List.of());
    }
  }

  /** Empty if the choice lets this node grant. */
  Optional<Refusal> of(RingChoice.Result choice) {
    String ring = chooser.nameOf(choice.ring());
    String host = choice.cause().map(it -> Wording.shown(it.node().name())).orElse("");
    String other = choice.cause().map(it -> chooser.nameOf(it.ring())).orElse("");
    return switch (choice.obstacle()) {
      case NONE -> choice.claim() == Claim.WANTS ? unknownRing(choice.ring()) : Optional.empty();
      case RING_MISSING -> Optional.of(missing(choice.ring(), host));
      case RINGS_DIFFER ->
          Optional.of(
              new Refusal(
                  "it would create them in the ring %s, but %s in the ring %s"
                      .formatted(ring, host, other),
                  "Give all hosts the same rings in the same order, and restart those that you changed."
                      + (choice.cause().filter(Peer::down).isPresent()
                          ? " If %s is gone for good, forget it.".formatted(host)
                          : ""),
                  false));
    };
  }

  private Refusal missing(String ring, String host) {
    Optional<SavedRing> files =
        chooser.saved().stream().filter(it -> chooser.keyOf(it.name()).equals(ring)).findFirst();
    return host.isEmpty() && files.isPresent()
        ? new Refusal(
            "they are in the ring %s, which this host no longer uses for them"
                .formatted(chooser.nameOf(ring)),
            "Configure that ring as before. To give them up instead, wait until no host has the ring, then delete %s and restart the daemon."
                .formatted(files.get().paths()),
            true,
            files.get().contents())
        : new Refusal(
            "%s has them in the ring %s, which this host doesn't use for them"
                .formatted(host, chooser.nameOf(ring)),
            "Configure that ring as on %s, or finish the change on all hosts: see docs/add-ring.md."
                .formatted(host),
            false);
  }

  private Optional<Refusal> unknownRing(String chosen) {
    return chooser
        .unknownRing(chosen)
        .map(ring ->
            waiting(
                "it can't tell yet whether the ring %s has any".formatted(chooser.nameOf(ring))));
  }

  Refusal starting(String ring) {
    return waiting("it is starting them in the ring " + chooser.nameOf(ring));
  }

  private static Refusal waiting(String cause) {
    return new Refusal(cause, "If that lasts, check the ring's hosts, voters and store.", false);
  }

  /** A warning for each other ring whose saved tables aren't empty. */
  List<Finding> leftBehind(String ring) {
    return chooser.saved().stream()
        .filter(it -> !it.contents().isEmpty() && !chooser.keyOf(it.name()).equals(ring))
        .map(it -> leftBehind(it, ring))
        .toList();
  }

  private Finding leftBehind(SavedRing left, String ring) {
    return new Finding(
        ProblemCode.WORK_REFUSED,
        Finding.Level.WARNING,
        "left behind",
        "%s were left behind in the ring %s: %s."
            .formatted(Wording.capital(title), left.name(), Wording.names(left.contents())),
        "This host uses the ring %s, and doesn't serve them.".formatted(chooser.nameOf(ring)),
        "Create again what you still need, or get them back as in docs/add-ring.md. Only then delete %s and restart the daemon."
            .formatted(left.paths()));
  }

  private String cause(Refusal why) {
    return "This host grants no %s, because %s.".formatted(title, why.cause);
  }

  String text(Refusal why) {
    return cause(why) + " " + why.action;
  }

  Finding finding(Refusal why) {
    return new Finding(
        ProblemCode.WORK_REFUSED,
        Finding.Level.WARNING,
        "refused",
        cause(why),
        "Its clients are refused, so that nothing has two holders."
            + (why.names.isEmpty() ? "" : " That concerns " + Wording.names(why.names) + "."),
        why.action);
  }
}
