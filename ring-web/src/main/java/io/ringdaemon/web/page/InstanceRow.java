package io.ringdaemon.web.page;

import io.ringdaemon.model.Registrant;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.ServedShares;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * An instance in a table.
 *
 * @param id as it is, for forms; {@code name} is for the eye
 * @param age of its process, and {@code labels} as one line: both empty in a ring of daemons
 * @param status in one word; {@code style} is its class in the style sheet
 * @param note since when it isn't healthy, and why; empty if it is
 * @param share of the keys that it handles now
 * @param shareOfTokens the share that it has while all instances serve; empty if that is the same
 * @param bar its share of the keys as a width from 0 to 100
 * @param down whether its node or its process is gone, so that it doesn't rejoin when it is
 *     forgotten
 */
public record InstanceRow(
    String letter,
    String colour,
    String id,
    String name,
    String addr,
    String zone,
    String host,
    String age,
    String labels,
    String status,
    String style,
    String note,
    String lastContact,
    String share,
    String shareOfTokens,
    String tokens,
    String bar,
    boolean leader,
    boolean self,
    boolean readOnly,
    boolean down,
    String href,
    String confirm) {

  /** Makes the rows of a ring. It computes the shares once, because that reads all tokens. */
  static Function<Instance, InstanceRow> in(RingStatus ring) {
    double[] served = ServedShares.of(ring.ring());
    double[] ofTokens = ring.ring().shares();
    return instance -> {
      int ordinal = ring.ring().ordinal(instance.id());
      return of(instance, ordinal, served[ordinal], ofTokens[ordinal], ring);
    };
  }

  private static InstanceRow of(
      Instance instance, int ordinal, double share, double ofTokens, RingStatus ring) {
    Status status = Status.of(instance);
    String id = instance.id();
    int size = ring.ring().instances().size();
    boolean small = size <= Circle.MAX_LETTERS;
    DoubleFunction<String> worded =
        part -> small || part == 0 ? Wording.percent(part) : Wording.timesAverage(part * size);
    return new InstanceRow(
        small ? Circle.letter(ordinal) : "",
        Circle.colour(ordinal),
        id,
        Wording.shown(id),
        instance.desc().addr().isEmpty() ? "no address" : Wording.shown(instance.desc().addr()),
        Wording.shown(instance.zone()),
        Wording.shown(instance.host()),
        instance.desc().registrant().map(process -> age(process, ring.now())).orElse(""),
        Wording.sentence(labels(instance)),
        status == Status.READONLY ? status.name() : Wording.capital(status.word()),
        status.level().style(),
        note(instance, status, ring.now()),
        lastContact(instance, ring),
        worded.apply(share),
        worded.apply(ofTokens).equals(worded.apply(share)) ? "" : worded.apply(ofTokens),
        Wording.count(instance.owned().size(), "token", "tokens"),
        Long.toString(Math.round(Math.min(100, share * (small ? 100 : 50 * size)))),
        ring.leaderId().filter(id::equals).isPresent(),
        ring.isLocal(instance),
        instance.desc().readOnly().on(),
        Status.isGone(instance),
        Paths.instance(ring.name(), id),
        Paths.confirm(ring.name(), id));
  }

  private static String age(Registrant process, Instant now) {
    return When.of(Instant.ofEpochMilli(process.registeredMillis()), now).age();
  }

  /** As in {@code team=web, version=7}. */
  static String labels(Instance instance) {
    return instance.labels().entrySet().stream()
        .map(label -> label.getKey() + "=" + label.getValue())
        .collect(Collectors.joining(", "));
  }

  private static String note(Instance instance, Status status, Instant now) {
    return status.isProblem()
        ? "for "
            + Wording.age(Duration.between(instance.health().since(), now))
            + (status == Status.DRAINED ? "" : ": " + Wording.sentence(instance.health().detail()))
        : "";
  }

  static String lastContact(Instance instance, RingStatus status) {
    Optional<Instant> node = status.lastContact().withNode(instance);
    long timestamp = instance.desc().timestamp();
    if (node.isEmpty() && timestamp <= 1) {
      return "never";
    }
    Duration age =
        Duration.between(node.orElseGet(() -> Instant.ofEpochSecond(timestamp)), status.now());
    return node.isEmpty() && instance.clockOff()
        ? "clock is " + Wording.age(age.abs()) + (age.isNegative() ? " ahead" : " behind")
        : When.relative(age);
  }
}
