package io.ringdaemon.store.etcd.client;

import io.netty.util.NetUtil;
import io.ringdaemon.client.internal.HostDialer;
import java.util.List;

/**
 * Where one member of etcd is reached. An endpoint with a name stands for all its IP addresses.
 *
 * @param endpoint as configured; TLS checks the name in it
 * @param host an IP address, or the endpoint's name while it has none
 */
record EtcdAddress(String endpoint, String host, int port) {
  private static final int DEFAULT_PORT = 2379;

  /** {@code endpoint}: {@code host} or {@code host:port}, with an IPv6 address in brackets. */
  static EtcdAddress of(String endpoint) {
    int colon = endpoint.lastIndexOf(':');
    boolean hasPort = colon > endpoint.lastIndexOf(']');
    return new EtcdAddress(
        endpoint,
        (hasPort ? endpoint.substring(0, colon) : endpoint).replaceAll("[\\[\\]]", ""),
        hasPort ? Integer.parseInt(endpoint.substring(colon + 1)) : DEFAULT_PORT);
  }

  boolean isName() {
    return !NetUtil.isValidIpV4Address(host) && !NetUtil.isValidIpV6Address(host);
  }

  /** Blocks. Empty if the name has no address. */
  List<EtcdAddress> resolved() {
    return HostDialer.addresses(host).stream()
        .map(ip -> new EtcdAddress(endpoint, NetUtil.toAddressString(ip), port))
        .distinct()
        .limit(HostDialer.MAX_ADDRESSES)
        .toList();
  }

  /** {@code host:port} to connect to. */
  String socket() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  /** The host of the endpoint. */
  String name() {
    return of(endpoint).host;
  }

  @Override
  public String toString() {
    return host.equals(name()) ? endpoint : "%s (%s)".formatted(endpoint, host);
  }
}
