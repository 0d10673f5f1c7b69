package io.ringdaemon.web.page;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.ServedShares;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The zones of a ring, a line each.
 *
 * @param more zones that are not shown
 */
public record Zones(List<Line> lines, int more) {
  private static final int MAX_LINES = 40;

  /** Share of instances with problems from which a whole line is marked. */
  private static final double MANY_PROBLEMS = 0.1;

  /**
   * A zone.
   *
   * @param bar its share as a width from 0 to 100
   */
  public record Line(
      String name,
      String href,
      String count,
      int problems,
      String problemsHref,
      boolean manyProblems,
      String share,
      String bar,
      Owner largest,
      Owner smallest) {}

  /** An instance and its share. */
  public record Owner(String name, String href, String share) {}

  static Zones of(Ring ring, RingQuery query, RingStatus status) {
    List<Line> lines = new ArrayList<>();
    double[] shares = ServedShares.of(ring);
    for (String zone : ring.zones().stream().limit(MAX_LINES).toList()) {
      lines.add(line(ring, shares, zone, query, status));
    }
    return new Zones(lines, Math.max(0, ring.zones().size() - MAX_LINES));
  }

  private static Line line(
      Ring ring, double[] shares, String zone, RingQuery query, RingStatus status) {
    List<Instance> all = ring.instances();
    List<Integer> members =
        IntStream.range(0, all.size())
            .filter(i -> all.get(i).zone().equals(zone))
            .boxed()
            .sorted(Comparator.comparingDouble((Integer i) -> -shares[i]).thenComparing(i -> i))
            .toList();
    int problems = (int) members.stream().filter(i -> Status.of(all.get(i)).isProblem()).count();
    double share = members.stream().mapToDouble(i -> shares[i]).sum();
    String value = zone.isEmpty() ? RingQuery.NO_ZONE : zone;
    return new Line(
        zone.isEmpty() ? "no zone" : Wording.shown(zone),
        query.but("zone", value, "status", ""),
        Wording.number(members.size()),
        problems,
        query.but("zone", value, "status", Status.PROBLEMS),
        problems >= members.size() * MANY_PROBLEMS,
        Wording.percent(share),
        Long.toString(Math.round(share * 100)),
        owner(ring, shares, members.getFirst(), status),
        owner(ring, shares, members.getLast(), status));
  }

  private static Owner owner(Ring ring, double[] shares, int ordinal, RingStatus status) {
    String id = ring.instances().get(ordinal).id();
    double timesAverage = shares[ordinal] * ring.instances().size();
    return new Owner(
        Wording.shown(id), Paths.instance(status.name(), id), Wording.timesAverage(timesAverage));
  }
}
