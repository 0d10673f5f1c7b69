package io.ringdaemon.web.page;

import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.RingPage.EventRow;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The page of a partition ring: what is wrong, the partitions with their owners, and what a change
 * of state would do before it is made.
 *
 * @param action the URL that its forms post to
 * @param mayChange whether the reader may change partitions
 * @param clustersKeys whether to say that its hash puts similar keys into one partition
 * @param question asks for confirmation of a change; empty if none was chosen
 */
public record PartitionPage(
    Frame frame,
    String name,
    String action,
    boolean mayChange,
    List<Finding> findings,
    boolean clustersKeys,
    Optional<Question> question,
    Optional<Outcome> outcome,
    List<Row> rows,
    String instancesName,
    String instancesHref,
    List<EventRow> events) {

  /** An owner; {@code href} is empty if the instance isn't in its ring. */
  public record Owner(String name, String status, String style, String href) {}

  /**
   * A partition.
   *
   * @param next the state that it can be changed to
   * @param href the page that asks whether to do so
   */
  public record Row(
      int number,
      String state,
      String style,
      When since,
      String share,
      boolean locked,
      List<Owner> owners,
      String next,
      String href) {}

  /** {@code effects}: a sentence each. {@code state}: as dskit's form has it. */
  public record Question(int partition, String what, List<String> effects, String state) {}

  /** {@code changed}: the partition and its new state that the reader is thinking of. */
  static String render(
      PageData data,
      PartitionRingStatus status,
      Optional<Map.Entry<Integer, PartitionState>> changed,
      Optional<Outcome> outcome) {
    PartitionRing ring = status.ring();
    List<Finding> findings = data.findings(status);
    String path = Paths.partitionRing(status.name());
    Frame frame = Frame.of(data, path, Wording.shown(status.name()), findings.getFirst().tag());
    Map<Integer, Double> shares = ring.shares();
    PartitionPage page =
        new PartitionPage(
            changed.isPresent() ? frame.still() : frame,
            Wording.shown(status.name()),
            path,
            data.mayChange(),
            findings,
            clustersKeys(status),
            changed.map(to -> question(status, to.getKey(), to.getValue())),
            outcome,
            ring.partitions().stream().map(one -> row(status, one, shares)).toList(),
            Wording.shown(status.instances().name()),
            Paths.ring(status.instances().name()),
            RingPage.rows("", status.events(), status.now()));
    return Templates.render(data, "partitions", page);
  }

  /** The producers of other programs hash keys in their own way. */
  private static boolean clustersKeys(PartitionRingStatus status) {
    return status.ring().keyHash() == HashFunction.FNV1A
        && status.instances().instances().stream().anyMatch(one -> one.desc().ofRingDaemon());
  }

  private static Row row(
      PartitionRingStatus status, PartitionDesc partition, Map<Integer, Double> shares) {
    int number = partition.number();
    PartitionState next =
        partition.state() == PartitionState.ACTIVE
            ? PartitionState.INACTIVE
            : PartitionState.ACTIVE;
    return new Row(
        number,
        partition.state().word(),
        switch (partition.state()) {
          case ACTIVE -> status.healthyOwners(number).isEmpty() ? "alarm" : "well";
          case PENDING, INACTIVE, UNKNOWN, DELETED -> "notice";
        },
        When.of(Instant.ofEpochSecond(partition.stateSince()), status.now()),
        Wording.percent(shares.getOrDefault(number, 0.0)),
        partition.locked(),
        status.ring().owners(number).stream().map(owner -> owner(status, owner)).toList(),
        next == PartitionState.ACTIVE ? "Activate…" : "Make inactive…",
        "?partition=" + number + "&state=" + next.word());
  }

  private static Owner owner(PartitionRingStatus status, OwnerDesc owner) {
    Optional<Instance> instance = status.instances().instance(owner.instance());
    Status health = instance.map(Status::of).orElse(Status.UNKNOWN);
    return new Owner(
        Wording.shown(owner.instance()),
        instance.isPresent() ? health.word() : "not in its ring",
        health.level().style(),
        instance.isPresent() ? Paths.instance(status.instances().name(), owner.instance()) : "");
  }

  private static Question question(PartitionRingStatus status, int number, PartitionState state) {
    boolean activates = state == PartitionState.ACTIVE;
    return new Question(
        number,
        (activates ? "Activate partition " : "Make partition ")
            + number
            + (activates ? "?" : " inactive?"),
        effects(status, number, state),
        activates ? "PartitionActive" : "PartitionInactive");
  }

  /** Compares who has which share of the keys now and afterwards. */
  static List<String> effects(PartitionRingStatus status, int number, PartitionState state) {
    PartitionRing ring = status.ring();
    PartitionDesc partition = ring.partition(number).orElseThrow();
    PartitionRingDesc changed =
        ring.desc().with(partition.withState(state, status.now().getEpochSecond()));
    Map<Integer, Double> before = ring.shares();
    Map<Integer, Double> after = PartitionRing.of(ring.name(), changed, status.now()).shares();
    List<String> effects = new ArrayList<>();
    List<String> others = new ArrayList<>();
    after.forEach((other, share) -> {
      if (other != number && Math.abs(share - before.getOrDefault(other, 0.0)) > 1e-9) {
        others.add(String.valueOf(other));
      }
    });
    if (state == PartitionState.ACTIVE) {
      effects.add(
          "It gets %s of all new keys%s."
              .formatted(
                  Wording.percent(after.getOrDefault(number, 0.0)),
                  others.isEmpty() ? "" : ", from partitions " + Wording.names(others)));
      if (status.healthyOwners(number).isEmpty()) {
        effects.add("It has no healthy owner, so nobody reads what is written there.");
      }
    } else {
      double share = before.getOrDefault(number, 0.0);
      effects.add(
          after.isEmpty()
              ? "No other partition is active, so producers can't write any more."
              : "%s of all new keys go to %s instead."
                  .formatted(
                      Wording.percent(share),
                      (others.size() == 1 ? "partition " : "partitions ") + Wording.names(others)));
      effects.add("Readers still read what was written to it.");
    }
    return effects;
  }
}
