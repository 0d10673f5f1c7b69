package io.ringdaemon.daemon.bench;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.DelayedCluster;
import io.ringdaemon.daemon.harness.FiveHosts;
import io.ringdaemon.daemon.harness.FloatingAddress;
import io.ringdaemon.daemon.harness.HostDaemon;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/**
 * How soon do five real daemons agree, how soon do all know a change, and how soon is a leader
 * followed whose host is cut off, on a long or lossy network? {@code scripts/bench network} runs
 * it.
 */
final class NetworkBench {
  private static final int CHANGES = 30;
  private static final int CUTS = 6;

  private NetworkBench() {}

  public static void main(String[] args) throws Exception {
    Path folder = Files.createTempDirectory("network-bench");
    delayed(Files.createDirectory(folder.resolve("delayed")));
    lossy(Files.createDirectory(folder.resolve("lossy")));
    for (String pingInterval : List.of("500ms", "100ms")) {
      Path here = Files.createDirectory(folder.resolve(pingInterval));
      try (FloatingAddress address = new FloatingAddress(here, pingInterval)) {
        double[] away = new double[CUTS];
        for (int i = 0; i < CUTS; i++) {
          away[i] = address.cutOffItsHost();
        }
        print("floating address, pings each %s: away for %s", pingInterval, figures(away));
      }
    }
  }

  private static void delayed(Path folder) throws Exception {
    long began = System.nanoTime();
    try (DelayedCluster delayed = new DelayedCluster(5, folder)) {
      Cluster cluster = delayed.cluster;
      cluster.settled(cluster.nodes, FiveHosts.LIMIT);
      print("50 ms delay, 5 daemons: agree after %.1f s", millisSince(began) / 1e3);
      double[] known = new double[CHANGES];
      for (int i = 0; i < CHANGES; i++) {
        DaemonProcess origin = cluster.nodes.get(i % 5);
        boolean on = i / 5 % 2 == 0;
        long start = System.nanoTime();
        origin.readOnly(origin.name, on);
        for (DaemonProcess node : cluster.nodes) {
          cluster.measure(
              FiveHosts.LIMIT, "all show it", () -> FiveHosts.shows(node.ring(), origin.name, on));
        }
        known[i] = millisSince(start);
      }
      print("50 ms delay: all know a change after %s", figures(known));
    }
  }

  private static void lossy(Path folder) throws Exception {
    long began = System.nanoTime();
    try (FiveHosts network = new FiveHosts(5, folder)) {
      network.settled();
      print("5 %% loss, 5 daemons: agree after %.1f s", millisSince(began) / 1e3);
      double[] known = new double[CHANGES];
      for (int i = 0; i < CHANGES; i++) {
        known[i] = change(network, network.daemons.get(i % 5), i / 5 % 2 == 0);
      }
      print("5 %% loss: all know a change after %s", figures(known));
      network.hosts.heal();
      double[] leads = new double[CUTS];
      double[] steps = new double[CUTS];
      for (int i = 0; i < CUTS; i++) {
        cutOff(network, leads, steps, i);
      }
      print("host cut off, 5 daemons: the next one leads after %s", figures(leads));
      print("host cut off: the old one has stepped down after %s", figures(steps));
    }
  }

  /** Makes a daemon's instance read-only or not; milliseconds until all show it. */
  private static double change(FiveHosts network, HostDaemon origin, boolean on) throws Exception {
    List<CompletableFuture<Long>> seen = new ArrayList<>();
    for (HostDaemon daemon : network.daemons) {
      seen.add(watch(daemon, "", ring -> FiveHosts.shows(ring, origin.name, on)));
    }
    TimeUnit.MILLISECONDS.sleep(500); // all polls are under way
    long began = System.nanoTime();
    origin.readOnly(origin.name, on);
    return last(seen, began);
  }

  private static void cutOff(FiveHosts network, double[] leads, double[] steps, int run)
      throws Exception {
    HostDaemon old = network.settled();
    long epoch = old.json(HostDaemon.LEADER).path("epoch").asLong(0);
    List<CompletableFuture<Long>> next = new ArrayList<>();
    for (HostDaemon other : network.others(old)) {
      next.add(
          watch(
              other,
              HostDaemon.LEADER,
              leader ->
                  leader.path("epoch").asLong(0) > epoch
                      && leader.path("isLeader").asBoolean(false)));
    }
    CompletableFuture<Long> down =
        watch(old, HostDaemon.LEADER, leader -> !leader.path("isLeader").asBoolean(true));
    TimeUnit.MILLISECONDS.sleep(500); // all polls are under way
    long began = System.nanoTime();
    network.hosts.cutOff(old.host);
    CompletableFuture<Object> first =
        CompletableFuture.anyOf(next.toArray(CompletableFuture[]::new));
    leads[run] = ((Long) first.get(FiveHosts.LIMIT.toSeconds(), TimeUnit.SECONDS) - began) / 1e6;
    steps[run] = last(List.of(down), began);
    next.forEach(one -> one.cancel(false));
    network.hosts.heal();
  }

  /** Asks, again at each change, until the answer is so; when that was. */
  private static CompletableFuture<Long> watch(
      HostDaemon daemon, String path, Predicate<JsonNode> enough) {
    CompletableFuture<Long> seen = new CompletableFuture<>();
    Thread watcher =
        new Thread(
            () -> {
              try {
                String index = "";
                while (!seen.isDone()) {
                  HostDaemon.Answer answer = daemon.poll(path, index, Duration.ofSeconds(5));
                  index = answer.index();
                  if (!answer.body().isEmpty() && enough.test(answer.body())) {
                    seen.complete(System.nanoTime());
                  }
                }
              } catch (RuntimeException | InterruptedException failed) {
                seen.completeExceptionally(failed);
              }
            },
            "watch");
    watcher.setDaemon(true);
    watcher.start();
    return seen;
  }

  private static double last(List<CompletableFuture<Long>> seen, long began) throws Exception {
    double last = 0;
    for (CompletableFuture<Long> one : seen) {
      last = Math.max(last, (one.get(FiveHosts.LIMIT.toSeconds(), TimeUnit.SECONDS) - began) / 1e6);
    }
    return last;
  }

  private static double millisSince(long began) {
    return (System.nanoTime() - began) / 1e6;
  }

  private static String figures(double[] values) {
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    return String.format(
        Locale.ROOT,
        "%.0f/%.0f ms (p50/max of %d)",
        sorted[(sorted.length - 1) / 2],
        sorted[sorted.length - 1],
        sorted.length);
  }

  @SuppressWarnings("AnnotateFormatMethod") // no dependency has the annotation
  private static void print(String format, Object... values) {
    System.out.println(String.format(Locale.ROOT, format, values));
  }
}
