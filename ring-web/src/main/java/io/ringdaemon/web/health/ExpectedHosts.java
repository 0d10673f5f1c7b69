package io.ringdaemon.web.health;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.internal.Build;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The hosts that the cluster expects. Gossip doesn't list one that went down before this daemon
 * started, but its instances, its vote or its maintenance still name it.
 */
public final class ExpectedHosts {
  /** The state of a host that gossip hasn't met, and that no ring counts as down yet. */
  public static final String UNHEARD = "unheard";

  private static final String DOWN = "dead";

  private ExpectedHosts() {}

  /** The members of gossip, and then the hosts that it lacks. */
  public static List<MemberStatus> of(Snapshot now) {
    return Stream.concat(now.members().stream(), missing(now).stream()).toList();
  }

  /** The hosts that gossip lacks, by name. */
  public static List<MemberStatus> missing(Snapshot now) {
    Instant started = now.node().started();
    Map<String, MemberStatus> hosts = new TreeMap<>();
    for (RingStatus ring : now.rings()) {
      for (Instance one : ring.ring().instances()) {
        if (!one.host().isEmpty() && !ring.ring().options().isOfApplications()) {
          hosts.computeIfAbsent(one.host(), any -> of(one, ring, started));
        }
      }
    }
    now.plans()
        .maintenance()
        .keySet()
        .forEach(name -> hosts.putIfAbsent(name, host(name, "", DOWN, started, Instant.EPOCH)));
    now.members().forEach(member -> hosts.remove(member.name()));
    // A voter that hasn't answered is only known by its address, and may be one of the others.
    List<String> addresses =
        hosts.values().stream().map(it -> RingStatus.withoutPort(it.addr())).toList();
    now.rings().stream()
        .flatMap(ring -> ring.voters().stream())
        .filter(voter -> voter.node().isEmpty() && !voter.problem().isEmpty())
        .map(VoterStatus::address)
        .filter(it -> !addresses.contains(RingStatus.withoutPort(it)) && !addresses.contains(""))
        .filter(it -> now.members().stream().noneMatch(member -> member.addr().equals(it)))
        .forEach(it -> hosts.putIfAbsent(it, host(it, it, DOWN, started, Instant.EPOCH)));
    return List.copyOf(hosts.values());
  }

  /** In etcd or Consul, heartbeats show that a host is up. It need not gossip. */
  private static MemberStatus of(Instance one, RingStatus ring, Instant started) {
    String state = one.health().down() ? DOWN : ring.gossipKey().isPresent() ? UNHEARD : "alive";
    return host(
        one.host(),
        one.address(),
        state,
        ring.gossipKey().isPresent() ? started : one.health().since(),
        ring.gossipKey().isPresent()
            ? Instant.EPOCH
            : Instant.ofEpochSecond(one.desc().timestamp()));
  }

  private static MemberStatus host(
      String name, String address, String state, Instant since, Instant lastContact) {
    return new MemberStatus(
        name, Instant.EPOCH, address, state, "", since, lastContact, "", Build.parse(""), false);
  }
}
