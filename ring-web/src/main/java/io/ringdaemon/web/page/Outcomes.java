package io.ringdaemon.web.page;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Sighting;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The results of the last changes made through this node's pages, for the page that is shown next.
 * <b>Bounds:</b> the last hundred. <b>Threading:</b> any thread.
 */
final class Outcomes {
  private static final int MAX = 100;

  /**
   * A change that was carried out. {@code living} are those that still run and rejoin. {@code
   * otherRings}: why it isn't known that they were forgotten there too, or an empty reason.
   */
  private record Done(
      String ring,
      List<String> forgotten,
      List<String> living,
      List<Sighting> nodes,
      Map<String, String> otherRings) {}

  private final Map<String, Done> last = BoundedMap.fifo(MAX);
  private long number;

  /** Keeps a result and returns its number. */
  synchronized String add(
      String ring,
      List<String> forgotten,
      List<String> living,
      List<Sighting> nodes,
      Map<String, String> otherRings) {
    String id = Long.toString(++number);
    last.put(id, new Done(ring, forgotten, living, nodes, otherRings));
    return id;
  }

  private synchronized Optional<Done> done(String id) {
    return Optional.ofNullable(last.get(id));
  }

  /** The outcome of that number, if it was in this ring, compared with how the ring is now. */
  Optional<RingPage.Outcome> shown(String id, RingStatus status, List<MemberStatus> members) {
    return done(id)
        .filter(done -> done.ring().equals(status.name()))
        .map(done -> shown(done, status, members));
  }

  private static RingPage.Outcome shown(Done done, RingStatus status, List<MemberStatus> members) {
    List<RingPage.OutcomeLine> lines = new ArrayList<>();
    boolean complete = done.nodes().stream().allMatch(Sighting::gone);
    boolean rejoin = done.forgotten().size() == done.living().size();
    if (!rejoin) {
      done.nodes().forEach(node -> lines.add(line(node, done, members)));
    }
    List<String> also = new ArrayList<>();
    for (Map.Entry<String, String> ring : done.otherRings().entrySet()) {
      if (ring.getValue().isEmpty()) {
        also.add(ring.getKey());
      } else {
        complete = false;
        lines.add(text("Not confirmed in " + ring.getKey() + ": " + ring.getValue() + "."));
      }
    }
    if (!also.isEmpty()) {
      lines.add(text("Also forgotten in " + Wording.names(also) + "."));
    }
    for (String id : done.forgotten()) {
      if (status.ring().hasInstance(id)) {
        lines.add(
            text(
                Wording.shown(id)
                    + " has already rejoined, because its process is still running. To remove it,"
                    + " stop the process."));
        complete &= done.living().contains(id);
      }
    }
    String what =
        Wording.names(done.forgotten())
            + (done.forgotten().size() == 1 ? " was" : " were")
            + " forgotten"
            + (rejoin ? "." : where(done.nodes()));
    return new RingPage.Outcome(complete, what, lines.stream().limit(MAX).toList());
  }

  private static String where(List<Sighting> nodes) {
    long gone = nodes.stream().filter(Sighting::gone).count();
    if (gone < nodes.size()) {
      return " on %d of %d nodes.".formatted(gone, nodes.size());
    }
    return gone < 2 ? "." : gone == 2 ? " on both nodes." : " on all " + gone + " nodes.";
  }

  private static RingPage.OutcomeLine text(String text) {
    return new RingPage.OutcomeLine("", "", text);
  }

  /** What a node shows, with a link to its page of the ring. */
  private static RingPage.OutcomeLine line(Sighting node, Done done, List<MemberStatus> members) {
    String text =
        !node.answered()
            ? "didn't answer within " + Wording.age(node.after()) + ". Check it again later."
            : node.gone()
                ? "no longer lists " + Wording.names(done.forgotten())
                : "still lists " + Wording.names(node.still());
    return new RingPage.OutcomeLine(
        Wording.shown(node.node()),
        Paths.onNode(members, node.node(), Paths.ring(done.ring())),
        text);
  }
}
