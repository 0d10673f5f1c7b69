package io.ringdaemon.ring;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The ids and zones of a ring's instances, sorted by id. An instance's position is its ordinal.
 * Immutable; shared by views until an instance joins, leaves or changes its zone.
 */
final class Roster {
  private final String[] ids;
  private final List<String> zones;
  private final int[] zoneOf; // -1: its zone is empty
  private final int[] groups;

  private Roster(String[] ids, List<String> zones, int[] zoneOf, int[] groups) {
    this.ids = ids;
    this.zones = zones;
    this.zoneOf = zoneOf;
    this.groups = groups;
  }

  static Roster of(List<Instance> instances, boolean zoneAware) {
    String[] ids = new String[instances.size()];
    int[] zoneOf = new int[ids.length];
    int[] groups = new int[ids.length];
    TreeSet<String> sorted = new TreeSet<>();
    for (Instance instance : instances) {
      sorted.add(instance.zone());
    }
    List<String> zones = List.copyOf(sorted);
    int alone = zoneAware ? zones.size() : 0;
    for (int i = 0; i < ids.length; i++) {
      Instance instance = instances.get(i);
      ids[i] = instance.id();
      boolean zoned = !instance.zone().isEmpty();
      int zone = Collections.binarySearch(zones, instance.zone());
      zoneOf[i] = zoned ? zone : -1;
      groups[i] = zoned && zoneAware ? zone : alone++;
    }
    return new Roster(ids, zones, zoneOf, groups);
  }

  /** Whether {@code instances} have these ids and zones. */
  boolean isOf(List<Instance> instances) {
    if (instances.size() != ids.length) {
      return false;
    }
    for (int i = 0; i < ids.length; i++) {
      String zone = zoneOf[i] < 0 ? "" : zones.get(zoneOf[i]);
      if (!instances.get(i).id().equals(ids[i]) || !instances.get(i).zone().equals(zone)) {
        return false;
      }
    }
    return true;
  }

  int size() {
    return ids.length;
  }

  /** Ordinal of the instance, negative if there is none. */
  int ordinal(String id) {
    return Arrays.binarySearch(ids, id);
  }

  /** The ordinal of each element's id, or -1 if there is none. The list must be sorted by id. */
  <T> int[] ordinals(List<T> sorted, Function<T, String> idOf) {
    int[] ordinals = new int[sorted.size()];
    int at = 0;
    for (int i = 0; i < ordinals.length; i++) {
      String id = idOf.apply(sorted.get(i));
      while (at < ids.length && ids[at].compareTo(id) < 0) {
        at++;
      }
      ordinals[i] = at < ids.length && ids[at].equals(id) ? at++ : -1;
    }
    return ordinals;
  }

  List<String> zones() {
    return zones;
  }

  /** Index into {@link #zones}, or -1 where the instance's zone is empty. */
  int zoneOf(int ordinal) {
    return zoneOf[ordinal];
  }

  /** The group that may hold one replica of a key: a zone, or a single instance. */
  int group(int ordinal) {
    return groups[ordinal];
  }

  /** The number of groups, but at most {@code limit}. */
  int groupCount(int limit) {
    return (int) Arrays.stream(groups).distinct().limit(limit).count();
  }
}
