package io.ringdaemon.gossip.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A network in which some pairs of hosts can't talk to each other, but none is cut off.
 *
 * @param broken each pair once
 */
record BrokenPaths(List<String> hosts, List<Path> broken) {
  record Path(String from, String to) {
    @Override
    public String toString() {
      return from + "/" + to;
    }
  }

  /** Every such network of so many hosts, including the one in which all paths work. */
  static List<BrokenPaths> all(int count) {
    List<String> hosts = Simulation.names(count);
    List<Path> pairs = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      for (int j = i + 1; j < count; j++) {
        pairs.add(new Path(hosts.get(i), hosts.get(j)));
      }
    }
    return IntStream.range(0, 1 << pairs.size())
        .mapToObj(bits -> pairs.stream().filter(it -> (bits >> pairs.indexOf(it) & 1) == 1))
        .map(broken -> new BrokenPaths(hosts, broken.toList()))
        .filter(network -> network.allReachEachOther(count - 2))
        .toList();
  }

  /** Each host only reaches its neighbours. */
  static BrokenPaths chain(int count) {
    List<String> hosts = Simulation.names(count);
    List<Path> broken = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      for (int j = i + 2; j < count; j++) {
        broken.add(new Path(hosts.get(i), hosts.get(j)));
      }
    }
    return new BrokenPaths(hosts, broken);
  }

  boolean works(String a, String b) {
    return !broken.contains(new Path(a, b)) && !broken.contains(new Path(b, a));
  }

  /** Whether all hosts reach each other with at most so many others on the way. */
  boolean allReachEachOther(int between) {
    return hosts.stream().allMatch(a -> hosts.stream().allMatch(b -> reaches(a, b, between)));
  }

  boolean reaches(String a, String b, int between) {
    return works(a, b)
        || (between > 0
            && hosts.stream().anyMatch(next -> works(a, next) && reaches(next, b, between - 1)));
  }

  @Override
  public String toString() {
    return hosts.size() + " hosts without " + broken;
  }
}
