package io.ringdaemon.web.page;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.ServedShares;
import io.ringdaemon.web.LastContact;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The instances of a ring page, a hundred rows at a time. Instances with problems come first unless
 * the address of the page says otherwise.
 *
 * @param zones what can be chosen as zone; empty if there are no zones
 * @param ofApplications whether instances are processes, which have a host, an age and labels
 * @param search whether the form to search is shown; a small ring doesn't need it
 * @param select whether several instances can be selected
 * @param from place of the first row, from 1
 * @param before query of the previous page; may be empty
 */
public record RingTable(
    List<InstanceRow> rows,
    List<Chip> chips,
    List<Column> columns,
    List<Option> zones,
    boolean ofApplications,
    boolean search,
    boolean select,
    Map<String, String> hidden,
    String text,
    int found,
    int total,
    int from,
    String before,
    String after) {
  static final int PAGE = 100;
  private static final int GLANCE = 12;
  private static final int MAX_ZONES = 100;

  /** A count, and a link to the rows it counts. */
  public record Chip(String text, String style, String href, boolean here) {}

  /** A column's head: a link that sorts by it. {@code sorted}: ascending, descending or null. */
  public record Column(String text, String href, @Nullable String sorted) {}

  /** A zone to filter by. */
  public record Option(String value, String text, boolean here) {}

  static RingTable of(Ring ring, RingQuery query, RingStatus status) {
    List<Instance> all = ring.instances();
    List<Integer> found =
        IntStream.range(0, all.size())
            .filter(i -> query.matches(all.get(i)))
            .boxed()
            .sorted(order(ring, status.lastContact(), query.sort()))
            .toList();
    int pages = Math.max(1, (found.size() + PAGE - 1) / PAGE);
    int page = Math.min(query.page(), pages);
    boolean zones =
        !ring.options().hostsAreZones() && ring.zones().stream().anyMatch(zone -> !zone.isEmpty());
    return new RingTable(
        found.stream()
            .skip((long) (page - 1) * PAGE)
            .limit(PAGE)
            .map(all::get)
            .map(InstanceRow.in(status))
            .toList(),
        chips(all, query),
        columns(query, zones, ring.options().isOfApplications()),
        zones ? zones(ring, query) : List.of(),
        ring.options().isOfApplications(),
        all.size() > GLANCE || query.filters(),
        all.size() > GLANCE || all.stream().filter(one -> Status.of(one).isProblem()).count() > 1,
        query.hidden("q", "zone"),
        query.text(),
        found.size(),
        all.size(),
        found.isEmpty() ? 0 : (page - 1) * PAGE + 1,
        page > 1 ? query.but("page", Integer.toString(page - 1)) : "",
        page < pages ? query.but("page", Integer.toString(page + 1)) : "");
  }

  /** Which rows are shown: {@code 1–100 of 2,000}. */
  public String range() {
    return Wording.number(from)
        + "–"
        + Wording.number(from + rows.size() - 1)
        + " of "
        + Wording.number(found);
  }

  private static Comparator<Integer> order(Ring ring, LastContact lastContact, String sort) {
    List<Instance> all = ring.instances();
    boolean down = sort.startsWith("-");
    Comparator<Integer> order =
        switch (down ? sort.substring(1) : sort) {
          case "id" -> Comparator.naturalOrder();
          case "zone" -> by(all, Instance::zone);
          case "host" -> by(all, Instance::host);
          case "age" -> by(all, one -> -one.desc().registered());
          case "contact" -> by(all, one -> -lastContact.with(one).getEpochSecond());
          case "share" -> {
            double[] shares = ServedShares.of(ring);
            yield Comparator.comparingDouble(i -> shares[i]);
          }
          default -> by(all, Status::of);
        };
    return (down ? order.reversed() : order).thenComparing(Comparator.naturalOrder());
  }

  private static <T extends Comparable<T>> Comparator<Integer> by(
      List<Instance> all, Function<Instance, T> key) {
    return Comparator.comparing((Integer i) -> key.apply(all.get(i)));
  }

  private static List<Column> columns(RingQuery query, boolean zones, boolean ofApplications) {
    List<Column> columns = new ArrayList<>();
    columns.add(column(query, "Instance", "id"));
    if (ofApplications) {
      columns.add(column(query, "Host", "host"));
    }
    if (zones) {
      columns.add(column(query, "Zone", "zone"));
    }
    columns.add(column(query, "Status", "status"));
    columns.add(
        ofApplications ? column(query, "Age", "age") : column(query, "Last contact", "contact"));
    columns.add(column(query, "Share of keys", "share"));
    return columns;
  }

  private static Column column(RingQuery query, String text, String key) {
    boolean up = query.sort().equals(key);
    boolean down = query.sort().equals("-" + key);
    boolean largestFirst = key.equals("share");
    String next = up || (largestFirst && !down) ? "-" + key : key;
    return new Column(text, query.but("sort", next), up ? "ascending" : down ? "descending" : null);
  }

  private static List<Chip> chips(List<Instance> all, RingQuery query) {
    Map<Status, Integer> counts = new EnumMap<>(Status.class);
    all.stream()
        .filter(query::matchesTextAndZone)
        .forEach(one -> counts.merge(Status.of(one), 1, Integer::sum));
    int sum = counts.values().stream().mapToInt(Integer::intValue).sum();
    List<Chip> chips = new ArrayList<>();
    chips.add(
        new Chip(
            "All " + Wording.number(sum), "", query.but("status", ""), query.status().isEmpty()));
    counts.forEach((status, count) ->
        chips.add(
            new Chip(
                Wording.number(count) + " " + status.word(),
                status.level().style(),
                query.but("status", status.word()),
                status.word().equals(query.status()))));
    return chips;
  }

  private static List<Option> zones(Ring ring, RingQuery query) {
    return ring.zones().stream()
        .limit(MAX_ZONES)
        .map(zone -> {
          String value = zone.isEmpty() ? RingQuery.NO_ZONE : zone;
          String text = zone.isEmpty() ? "no zone" : Wording.shown(zone);
          return new Option(value, text, value.equals(query.zone()));
        })
        .toList();
  }
}
