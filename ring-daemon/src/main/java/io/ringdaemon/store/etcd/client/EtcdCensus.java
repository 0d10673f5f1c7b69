package io.ringdaemon.store.etcd.client;

import io.etcd.jetcd.cluster.Member;
import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.store.etcd.EtcdMajority;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds out which members of etcd are on this host, and which of the others run. It asks only the
 * member in use, whose {@code /metrics} name the peers that it is connected to. The client ports of
 * the other members may be closed to this host.
 */
final class EtcdCensus {
  private static final Pattern PEER =
      Pattern.compile(
          "^etcd_network_active_peers\\{Local=\"(\\w+)\",Remote=\"(\\w+)\"} (\\d+)$",
          Pattern.MULTILINE);
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127\\.[\\d.]+|\\[::1]");

  private EtcdCensus() {}

  /** Blocks. Throws {@link UncheckedIOException} if it can't tell. */
  static EtcdMajority of(List<Member> members, EtcdConfig config, EtcdAddress inUse) {
    try {
      List<Member> here = new ArrayList<>();
      List<Member> others = new ArrayList<>();
      for (Member member : members.stream().filter(it -> !it.isLearner()).toList()) {
        (isHere(member, inUse) ? here : others).add(member);
      }
      int voters = here.size() + others.size();
      if (here.isEmpty() || others.isEmpty()) {
        return new EtcdMajority(voters, names(here), List.of());
      }
      Set<String> running = running(EtcdMetrics.page(config, inUse));
      others.removeIf(it -> running.contains(Long.toHexString(it.getId())));
      return new EtcdMajority(voters, names(here), names(others));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** A member that has never started has no name. */
  private static List<String> names(List<Member> members) {
    return members.stream()
        .map(it -> it.getName().isEmpty() ? Long.toHexString(it.getId()) : it.getName())
        .sorted()
        .toList();
  }

  /** The IDs of the member that has served these metrics, and of its peers. */
  private static Set<String> running(String metrics) throws IOException {
    Set<String> ids = new HashSet<>();
    for (Matcher line = PEER.matcher(metrics); line.find(); ) {
      ids.add(line.group(1));
      if (!line.group(3).equals("0")) {
        ids.add(line.group(2));
      }
    }
    if (ids.isEmpty()) {
      throw new IOException("its /metrics name no peers");
    }
    return ids;
  }

  /** A peer URL on loopback, which is etcd's default, means the host of the member in use. */
  private static boolean isHere(Member member, EtcdAddress inUse) throws IOException {
    for (URI url : member.getPeerURIs()) {
      String host = url.getHost();
      if (host != null && isHere(LOOPBACK.matcher(host).matches() ? inUse.host() : host)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isHere(String host) throws IOException {
    for (InetAddress address : HostDialer.addresses(host)) {
      if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
        return true;
      }
    }
    return false;
  }
}
