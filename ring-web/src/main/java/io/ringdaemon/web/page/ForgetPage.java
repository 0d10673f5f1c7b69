package io.ringdaemon.web.page;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Preview;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.PreviewWording;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Says what will happen before instances are forgotten, and warns about those that still run.
 *
 * @param ids as they are, for the form
 * @param rows the first of them
 * @param typed what must be typed to confirm; empty if all are down
 * @param others rings that list some of them too
 * @param wrong what was wrong with the last try; empty if there was none
 */
public record ForgetPage(
    Frame frame,
    String action,
    String heading,
    String what,
    List<String> effects,
    List<String> ids,
    List<InstanceRow> rows,
    int more,
    String typed,
    String others,
    String wrong) {
  private static final int MAX_SHOWN = 100;

  static String render(PageData data, RingStatus status, List<Instance> leaving, String wrong) {
    return Templates.render(data, "forget", of(data, status, leaving, wrong));
  }

  static ForgetPage of(PageData data, RingStatus status, List<Instance> leaving, String wrong) {
    List<String> running =
        leaving.stream().filter(one -> !Status.isGone(one)).map(Instance::id).toList();
    boolean single = leaving.size() == 1;
    List<String> others =
        data.rings().stream()
            .filter(other -> !other.name().equals(status.name()))
            .filter(other -> leaving.stream().anyMatch(one -> other.ring().hasInstance(one.id())))
            .map(RingStatus::name)
            .toList();
    String name = single ? Wording.shown(leaving.getFirst().id()) : leaving.size() + " instances";
    String heading = "Forget " + name + "?";
    return new ForgetPage(
        Frame.of(data, Paths.ring(status.name()), heading, "").still(),
        Paths.ring(status.name()),
        heading,
        single ? what(leaving.getFirst(), status) : what(leaving.size(), running.size()),
        effects(data, status, leaving, running),
        leaving.stream().map(Instance::id).toList(),
        leaving.stream().limit(MAX_SHOWN).map(InstanceRow.in(status)).toList(),
        Math.max(0, leaving.size() - MAX_SHOWN),
        running.isEmpty() ? "" : single ? name : Integer.toString(leaving.size()),
        Wording.names(others),
        wrong);
  }

  private static String what(Instance one, RingStatus status) {
    String name = Wording.shown(one.id());
    String age = Wording.age(Duration.between(one.health().since(), status.now()));
    return switch (Status.isGone(one) ? Status.DOWN : Status.of(one)) {
      case DOWN -> name + " has been down for " + age + ".";
      case HEALTHY -> name + " is healthy. Forgetting it only interrupts it.";
      default -> name + " is " + Status.of(one).word() + ", but still running.";
    };
  }

  private static String what(int all, int running) {
    String every = all == 2 ? "Both" : "All " + all;
    if (running == 0) {
      return every + " are down.";
    }
    return running == all
        ? every + " are still running."
        : "%d of these %d %s still running.".formatted(running, all, running == 1 ? "is" : "are");
  }

  private static List<String> effects(
      PageData data, RingStatus status, List<Instance> leaving, List<String> running) {
    boolean single = leaving.size() == 1;
    List<String> effects = new ArrayList<>(data.doubtsOfForgetting(status, leaving));
    effects.add(
        "This removes %s from the ring “%s” on every node."
            .formatted(single ? "it" : "them", Wording.shown(status.name())));
    status
        .leaderId()
        .filter(id -> leaving.stream().anyMatch(one -> one.id().equals(id)))
        .ifPresent(id ->
            effects.add(Wording.shown(id) + " is the leader. Another instance will take over."));
    if (!running.isEmpty()) {
      String what = status.ring().options().isOfApplications() ? "process" : "daemon";
      effects.add(
          single
              ? "It's still running, so it will rejoin immediately. To remove it permanently, stop its "
                  + what
                  + " instead."
              : "These are still running and will rejoin immediately: "
                  + Wording.names(running)
                  + ". To remove one permanently, stop its "
                  + what
                  + " instead.");
    }
    if (running.size() < leaving.size()) {
      effects.add(
          "An instance that still runs but can't be reached from here rejoins when the connection"
              + " is back.");
    }
    if (!status.onlyElects()) {
      List<String> ids = leaving.stream().map(Instance::id).toList();
      effects.add(PreviewWording.removal(Preview.of(status.ring(), ids, 0)));
      RingOptions options = status.ring().options();
      if (running.size() < leaving.size()
          && status.usesReplicas()
          && options.replicationFactor() > 1
          && !options.isOfApplications()) {
        effects.add(
            "Replicated reads and writes still count an instance that is down. Once it is forgotten, they use the next one instead.");
      }
    }
    return effects;
  }
}
