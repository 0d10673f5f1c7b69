package io.ringdaemon.daemon.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** The files of docs/examples/floating-address on two hosts, while a third one uses the address. */
public final class FloatingAddress implements AutoCloseable {
  private static final int CLIENT = 3;
  private static final String FLOATING = "10.77.0.9";
  private static final long LIMIT_SECONDS = 120;
  private static final Path EXAMPLE =
      Path.of(System.getProperty("project.root"), "docs/examples/floating-address");

  /** Prints the time in ms at which each answer of the address arrived. */
  private static final String CLIENT_LOOP =
      "while :; do curl -s -o /dev/null --noproxy '*' --connect-timeout 0.1 -m 0.3 http://"
          + FLOATING
          + ":7980/live && date +%s%3N; sleep 0.02; done";

  private final Path folder;
  private final Path answers;
  private final Hosts hosts = new Hosts(CLIENT);
  private final List<DaemonProcess> daemons = new ArrayList<>();
  private final Process client;

  /** Starts the daemons, and the client that asks the address again and again. */
  public FloatingAddress(Path folder, String pingInterval)
      throws IOException, InterruptedException {
    this.folder = folder;
    this.answers = folder.resolve("answers");
    Path key = Files.writeString(folder.resolve("gossip.keys"), "MDEyMzQ1Njc4OWFiY2RlZg==\n");
    for (int host = 1; host < CLIENT; host++) {
      daemons.add(start(host, key, pingInterval));
    }
    client =
        new ProcessBuilder(hosts.in(CLIENT, List.of("sh", "-c", CLIENT_LOOP)))
            .redirectOutput(answers.toFile())
            .start();
  }

  /** Starts a daemon with the example's configuration, changed for the network of this test. */
  private DaemonProcess start(int host, Path key, String pingInterval) throws IOException {
    String config =
        (Files.readString(EXAMPLE.resolve("ring-daemon.yaml"))
                + Files.readString(EXAMPLE.resolve("floating-address.yaml")))
            .replace("bind_addr: 10.0.0.5", "bind_addr: " + Hosts.address(host))
            .replace("10.0.0.5:", Hosts.address(1) + ":")
            .replace("10.0.0.6:", Hosts.address(2) + ":")
            .replace("10.0.0.9", FLOATING)
            .replace("eth0", "net0")
            .replace("/usr/local/sbin/", EXAMPLE + "/")
            .replace("/etc/ring-daemon/gossip.keys", key.toString());
    Path file = Files.writeString(folder.resolve("ring-" + host + ".yaml"), config);
    List<String> options = new ArrayList<>();
    options.add("--config.file=" + file);
    options.add("--bind=" + Hosts.address(host) + ":7946");
    options.add("--http=0.0.0.0:7980");
    options.add("--set=server.allow_insecure=true");
    options.add("--set=memberlist.ping_interval=" + pingInterval);
    return new DaemonProcess(
        "ring-" + host, 7980, 7946, folder, options, command -> hosts.in(host, command));
  }

  /**
   * Cuts off the host that has the address until the client reaches the other one there, and heals
   * the network; how many milliseconds the client had no answer.
   */
  public long cutOffItsHost() throws Exception {
    List<Integer> found = new ArrayList<>();
    await(
        "one host has the address",
        () -> {
          found.clear();
          found.addAll(holders());
          return found.size() == 1;
        });
    int old = found.get(0);
    await("it answers", () -> answersSince(System.currentTimeMillis() - 500));
    long cut = System.currentTimeMillis();
    hosts.cutOff(old);
    await("the other has it", () -> holders().contains(CLIENT - old));
    await("it answers again", () -> answersSince(cut + 300));
    long away = longestGap(cut);
    hosts.heal();
    await("only one keeps it", () -> holders().size() == 1);
    return away;
  }

  /** The hosts that have the address now. */
  private List<Integer> holders() throws Exception {
    List<Integer> holders = new ArrayList<>();
    for (int host = 1; host < CLIENT; host++) {
      if (hosts.ask(host, "ip", "-o", "address", "show", "dev", "net0").contains(FLOATING + "/")) {
        holders.add(host);
      }
    }
    return holders;
  }

  private List<Long> times() throws IOException {
    return Files.readAllLines(answers).stream().map(Long::valueOf).toList();
  }

  private boolean answersSince(long time) throws IOException {
    List<Long> times = times();
    return !times.isEmpty() && times.get(times.size() - 1) > time;
  }

  /** The longest time in ms without an answer that ended after {@code since}. */
  private long longestGap(long since) throws IOException {
    long longest = 0;
    long last = since;
    for (long time : times()) {
      if (time > since) {
        longest = Math.max(longest, time - last);
        last = time;
      }
    }
    return longest;
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
    while (!condition.call()) {
      if (System.nanoTime() > until || !daemons.stream().allMatch(DaemonProcess::running)) {
        StringBuilder logs = new StringBuilder("not within " + LIMIT_SECONDS + " s: " + what);
        for (DaemonProcess daemon : daemons) {
          logs.append('\n').append(daemon.tail());
        }
        throw new AssertionError(logs);
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  @Override
  public void close() {
    client.destroyForcibly();
    daemons.forEach(DaemonProcess::close);
    hosts.close();
  }
}
