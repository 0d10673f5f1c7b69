package io.ringdaemon.web.page;

import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.MemberStatus;
import java.util.List;
import java.util.regex.Pattern;

/** Addresses of pages. */
final class Paths {
  /** Other nodes choose their addresses, so anything else isn't linked. */
  private static final Pattern HOST_PORT =
      Pattern.compile("([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:]+]):[0-9]{1,5}");

  private Paths() {}

  static String ring(String name) {
    return "/" + PercentEncoding.encode(name) + "/ring";
  }

  static String partitionRing(String name) {
    return "/" + PercentEncoding.encode(name) + "/partition-ring";
  }

  static String instance(String ring, String id) {
    return ring(ring) + "?instance=" + PercentEncoding.encode(id);
  }

  static String confirm(String ring, String id) {
    return ring(ring) + "?confirm=" + PercentEncoding.encode(id);
  }

  static String viewKey(String key) {
    return "/memberlist?viewKey=" + PercentEncoding.encode(key);
  }

  static String deleteKey(String key) {
    return "/memberlist?deleteKey=" + PercentEncoding.encode(key);
  }

  static String forgetHost(String name) {
    return "/memberlist?forget=" + PercentEncoding.encode(name);
  }

  static String viewMessage(long id) {
    return "/memberlist?viewMsg=" + id;
  }

  /**
   * {@code path} on the node of that name; empty if its HTTP address isn't known, or can only be
   * reached on its own host.
   */
  static String onNode(List<MemberStatus> members, String node, String path) {
    String here =
        members.stream()
            .filter(MemberStatus::self)
            .map(member -> host(member.addr()))
            .findFirst()
            .orElse("");
    return members.stream()
        .filter(member -> member.name().equals(node) && !member.self())
        .filter(member -> !isLoopback(member.httpAddress()) || host(member.addr()).equals(here))
        .map(Paths::httpAddress)
        .filter(address -> HOST_PORT.matcher(address).matches())
        .map(address -> "//" + address + path)
        .findFirst()
        .orElse("");
  }

  private static String host(String address) {
    return address.substring(0, Math.max(0, address.lastIndexOf(':')));
  }

  private static boolean isLoopback(String address) {
    String host = host(address);
    return host.startsWith("127.") || host.equals("[::1]") || host.equals("localhost");
  }

  private static String httpAddress(MemberStatus member) {
    String http = member.httpAddress();
    int port = http.lastIndexOf(':');
    boolean everywhere = http.startsWith("0.0.0.0:") || http.startsWith("[::]:");
    int end = member.addr().lastIndexOf(':');
    return everywhere && end > 0 ? member.addr().substring(0, end) + http.substring(port) : http;
  }

  /** Where an open page hears of changes. */
  static String watch(String ring) {
    return ring.isEmpty() ? "/watch" : "/watch?ring=" + PercentEncoding.encode(ring);
  }
}
