package io.ringdaemon.daemon.config;

import java.util.List;

/** Where DNS queries are answered. Port 0 turns that off. */
public record DnsConfig(String listenAddress, int listenPort, boolean allowInsecure)
    implements FeatureConfig {
  public DnsConfig {
    listenAddress = HostPort.host(listenAddress);
    InvalidSetting.unless(
        HostPort.isHost(listenAddress),
        "listen_address",
        listenAddress,
        "an address or a host name");
    InvalidSetting.unlessWithin("listen_port", listenPort, 0, 65535);
  }

  @Override
  public boolean enabled() {
    return listenPort != 0;
  }

  @Override
  public void check(DaemonConfig whole, List<String> problems) {
    if (!HostPort.isLoopback(listenAddress) && !allowInsecure) {
      problems.add(
          "dns.listen_address: "
              + listenAddress
              + " is beyond loopback, and DNS has no credentials: bind to 127.0.0.1, or accept that with dns.allow_insecure: true");
    }
  }
}
