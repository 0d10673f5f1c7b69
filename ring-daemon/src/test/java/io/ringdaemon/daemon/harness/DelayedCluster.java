package io.ringdaemon.daemon.harness;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Real daemons whose gossip takes 50 ms in each direction. */
public final class DelayedCluster implements AutoCloseable {
  private static final Duration DELAY = Duration.ofMillis(50);

  public final Cluster cluster;
  private final List<DelayingRelay> relays = new ArrayList<>();

  public DelayedCluster(int count, Path folder) throws IOException {
    cluster = new Cluster(folder);
    List<Integer> ports = new ArrayList<>();
    List<String> seeds = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ports.add(DaemonProcess.freePort());
      relays.add(new DelayingRelay(ports.get(i), DELAY));
      seeds.add("--join=127.0.0.1:" + relays.get(i).port());
    }
    for (int i = 0; i < count; i++) {
      List<String> options = new ArrayList<>(seeds);
      options.add("--advertise=127.0.0.1:" + relays.get(i).port());
      cluster.add("ring-" + (i + 1), ports.get(i), options);
    }
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    for (DelayingRelay relay : relays) {
      relay.close();
    }
  }
}
