package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Finds the jobs of a ring that have an event, without reading a large table each time. It checks
 * those that have changed or had an event the last time. A job can also become overdue without a
 * change, so it checks {@link #SLICE} others in turn.
 *
 * <p>Confined to the loop. <b>Bounds:</b> one version of the table, and one name for each job.
 */
final class EventSearch {
  private static final int SLICE = 500;

  private JobTable last = JobTable.EMPTY;
  private List<String> found = List.of();
  private int position; // of the next slice

  /** {@code event} gives what it finds for a job's name, and nothing if that job has no event. */
  <T> List<T> next(JobTable table, Function<String, Optional<T>> event) {
    Set<String> names = new TreeSet<>(found);
    names.addAll(last.differenceTo(table).entries().content());
    last = table;
    List<String> all = table.content();
    int from = position < all.size() && all.size() > SLICE ? position : 0;
    position = Math.min(all.size(), from + SLICE);
    names.addAll(all.subList(from, position));
    Map<String, T> events = new TreeMap<>();
    names.forEach(name -> event.apply(name).ifPresent(it -> events.put(name, it)));
    found = List.copyOf(events.keySet());
    return List.copyOf(events.values());
  }
}
