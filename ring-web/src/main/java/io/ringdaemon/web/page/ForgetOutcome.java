package io.ringdaemon.web.page;

import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Sighting;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What has become of instances that were forgotten on a page.
 *
 * @param living those that still run and rejoin
 * @param otherRings why it isn't known that they were forgotten there too, or an empty reason
 * @param maintenanceEnded the hosts whose maintenance has ended with it
 */
record ForgetOutcome(
    String ring,
    List<String> forgotten,
    List<String> living,
    List<Sighting> nodes,
    Map<String, String> otherRings,
    List<String> maintenanceEnded) {
  private static final int MAX_LINES = 100;

  /** Compared with how the ring is now. */
  Outcome shown(Snapshot now) {
    List<String> back =
        forgotten.stream()
            .filter(id -> now.ring(ring).filter(it -> it.ring().hasInstance(id)).isPresent())
            .toList();
    boolean rejoin = forgotten.size() == living.size() || forgotten.size() == back.size();
    List<Outcome.Line> lines = new ArrayList<>();
    if (!rejoin) {
      nodes.forEach(node -> lines.add(line(node, now.members())));
    }
    boolean complete = nodes.stream().allMatch(Sighting::gone) && living.containsAll(back);
    List<String> also = new ArrayList<>();
    for (Map.Entry<String, String> other : otherRings.entrySet()) {
      if (other.getValue().isEmpty()) {
        also.add(other.getKey());
      } else {
        complete = false;
        lines.add(text("Not confirmed in " + other.getKey() + ": " + other.getValue() + "."));
      }
    }
    if (!also.isEmpty()) {
      lines.add(text("Also forgotten in " + Wording.names(also) + "."));
    }
    if (!maintenanceEnded.isEmpty()) {
      lines.add(text("The maintenance of " + Wording.names(maintenanceEnded) + " has ended."));
    }
    for (String id : back) {
      lines.add(
          text(
              Wording.shown(id)
                  + " has already rejoined, because its process is running. To remove it, stop the process."));
    }
    boolean single = forgotten.size() == 1;
    String ending =
        back.size() == forgotten.size()
            ? (single ? ", but is back." : ", but are back.")
            : rejoin ? "." : where(nodes);
    String what = Wording.names(forgotten) + (single ? " was" : " were") + " forgotten" + ending;
    return new Outcome(complete, what, lines.stream().limit(MAX_LINES).toList());
  }

  private static String where(List<Sighting> nodes) {
    long gone = nodes.stream().filter(Sighting::gone).count();
    if (gone < nodes.size()) {
      return " on %d of %d nodes.".formatted(gone, nodes.size());
    }
    return gone < 2 ? "." : gone == 2 ? " on both nodes." : " on all " + gone + " nodes.";
  }

  private static Outcome.Line text(String text) {
    return new Outcome.Line("", "", text);
  }

  /** What a node shows, with a link to its page of the ring. */
  private Outcome.Line line(Sighting node, List<MemberStatus> members) {
    String text =
        !node.answered()
            ? "didn't answer within " + Wording.age(node.after()) + ". Check it again later."
            : node.gone()
                ? "no longer lists " + Wording.names(forgotten)
                : "still lists " + Wording.names(node.still());
    return new Outcome.Line(
        Wording.shown(node.node()), Paths.onNode(members, node.node(), Paths.ring(ring)), text);
  }
}
