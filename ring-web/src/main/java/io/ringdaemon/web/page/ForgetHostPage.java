package io.ringdaemon.web.page;

import io.ringdaemon.web.DaemonState.OtherRing;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Says what will happen before a host is forgotten, and afterwards what has happened. */
public record ForgetHostPage(Frame frame, String host, String name, List<String> effects) {
  static String render(PageData data, HostForgetting plan) {
    String name = Wording.shown(plan.host());
    List<String> effects = new ArrayList<>();
    plan.instances()
        .forEach((ring, ids) ->
            effects.add(
                "The ring “%s” loses %s.".formatted(Wording.shown(ring), Wording.names(ids))));
    if (plan.instances().isEmpty()) {
      effects.add("It has no instances, so no key moves.");
    }
    if (plan.maintenance()) {
      effects.add("Its maintenance ends, so that another host can begin one.");
    }
    effects.add(
        "If it still runs but can't be reached from here, it rejoins when the connection is back.");
    effects.addAll(plan.remaining());
    Frame frame = Frame.of(data, "/memberlist", "Forget " + name + "?", "").still();
    return Templates.render(
        data, "forgetHost", new ForgetHostPage(frame, plan.host(), name, effects));
  }

  /** {@code elsewhere}: the rings that have it, and that this daemon doesn't have. */
  static Outcome outcome(HostForgetting plan, List<OtherRing> elsewhere) {
    List<String> done = new ArrayList<>();
    plan.instances()
        .forEach((ring, ids) ->
            done.add(
                "The ring “%s” no longer has %s."
                    .formatted(Wording.shown(ring), Wording.names(ids))));
    if (plan.maintenance()) {
      done.add("Its maintenance has ended.");
    }
    List<String> remaining = new ArrayList<>(plan.remaining());
    elsewhere.forEach(it ->
        remaining.add(
            "It is still in the ring with the key “%s”. Repeat this on a host that has that ring."
                .formatted(Wording.shown(it.key()))));
    return new Outcome(
        remaining.isEmpty(),
        Wording.shown(plan.host()) + " was forgotten.",
        Stream.concat(remaining.stream(), done.stream())
            .map(it -> new Outcome.Line("", "", it))
            .toList());
  }
}
