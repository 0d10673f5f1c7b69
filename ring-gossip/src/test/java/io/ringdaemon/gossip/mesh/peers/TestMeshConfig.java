package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.gossip.mesh.peers.MeshConfig.Security;
import io.ringdaemon.gossip.mesh.security.Protection;
import java.time.Duration;
import java.util.List;

/** Builds the {@link MeshConfig} of a node with defaults for everything optional. */
public final class TestMeshConfig {
  private final String nodeName;
  private final long life;
  private final String bindHost;
  private final int bindPort;
  private String advertiseHost = "";
  private boolean followsName;
  private List<String> seeds = List.of();
  private String clusterLabel = "";
  private String zone = "";
  private String httpAddress = "";
  private String release = "";
  private Duration rejoinInterval = Duration.ofMinutes(1);
  private Duration pingInterval = Duration.ofMillis(500);
  private Security security = new Security(false, new Protection.None());

  private TestMeshConfig(String nodeName, long life, String bindHost, int bindPort) {
    this.nodeName = nodeName;
    this.life = life;
    this.bindHost = bindHost;
    this.bindPort = bindPort;
  }

  public static TestMeshConfig of(String nodeName, long life, String bindHost, int bindPort) {
    return new TestMeshConfig(nodeName, life, bindHost, bindPort);
  }

  public String nodeName() {
    return nodeName;
  }

  public TestMeshConfig withAdvertiseHost(String host) {
    advertiseHost = host;
    return this;
  }

  public TestMeshConfig followingName() {
    followsName = true;
    return this;
  }

  public TestMeshConfig withSeeds(List<String> addresses) {
    seeds = addresses;
    return this;
  }

  public TestMeshConfig withClusterLabel(String label) {
    clusterLabel = label;
    return this;
  }

  public TestMeshConfig withAbout(String zoneName, String http, String version) {
    zone = zoneName;
    httpAddress = http;
    release = version;
    return this;
  }

  public TestMeshConfig withRejoinInterval(Duration interval) {
    rejoinInterval = interval;
    return this;
  }

  public TestMeshConfig withPingInterval(Duration interval) {
    pingInterval = interval;
    return this;
  }

  public TestMeshConfig withSecurity(Security protection) {
    security = protection;
    return this;
  }

  public MeshConfig build() {
    return new MeshConfig(
        nodeName,
        life,
        bindHost,
        bindPort,
        advertiseHost,
        0,
        followsName,
        seeds,
        MeshConfig.WithoutSeeds.BEGINS,
        false,
        clusterLabel,
        zone,
        httpAddress,
        release,
        rejoinInterval,
        pingInterval,
        security);
  }
}
