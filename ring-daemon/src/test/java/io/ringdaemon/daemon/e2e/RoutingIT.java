package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Repeats;
import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The manual's recipes for nginx and HAProxy, and the Go client, beside three daemons. In the ring
 * {@code default} each daemon stands for a server, and in {@code web} servers register themselves.
 * scripts/dev/hosts/routing.py measures how fast the proxies follow.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RoutingIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String SERVER =
      "python3 '" + Programs.ROOT + "/ring-daemon/src/test/resources/clients/echo_server.py' ";

  /**
   * A server accepts connections for a second after it has left. Proxies follow sooner, unless the
   * machine stalls for this long within {@link #BEFORE_A_REQUEST}, or during the request.
   */
  private static final Duration STALL = Duration.ofMillis(300);

  private static final Duration BEFORE_A_REQUEST = Duration.ofSeconds(3);

  /** The daemon's own DNS server answers it with 127.0.0.1. */
  private static final String LOOPBACK_NAME = "7f000001.addr.ring.internal";

  @TempDir static Path folder;
  private static Cluster cluster;
  private static Programs programs;
  private static DaemonProcess node;
  private static ProxyRecipes recipes;
  private static final List<Integer> besideDaemons = new ArrayList<>(); // ports
  private static final Map<Integer, Process> servers = new HashMap<>(); // by port

  private final Map<String, EchoRequests> proxies = new HashMap<>();
  private final List<String> lost = new CopyOnWriteArrayList<>(); // requests
  private final List<String> lostInStalls = new CopyOnWriteArrayList<>();
  private Stalls stalls; // during the deploys
  private final AtomicInteger users = new AtomicInteger();
  private List<Integer> registered = List.of(); // ports, with the weights 1 and 3

  @BeforeAll
  static void start() throws IOException {
    cluster = new Cluster(folder);
    programs = new Programs(cluster, folder);
    assumeTrue(
        programs.result(programs.start(0, "which nginx haproxy socat go python3")).startsWith("0 "),
        "needs nginx, HAProxy, socat, Go and Python");
    int seed = FreePorts.one();
    int dns = FreePorts.one();
    for (int i = 1; i <= 3; i++) {
      int port = FreePorts.one();
      besideDaemons.add(port);
      servers.put(port, programs.start(0, "exec " + SERVER + port));
      cluster.add(
          "ring-" + i,
          i == 1 ? seed : FreePorts.one(),
          List.of(
              "--join=127.0.0.1:" + seed,
              "--set=rings.default.key_hash=mixed",
              "--set=rings.default.num_tokens=2048", // more than fits into a buffer of HAProxy
              "--set=dns.listen_port=" + (i == 2 ? dns : 0),
              "--set=rings.default.instance_addr=" + (i == 3 ? LOOPBACK_NAME : "127.0.0.1"),
              "--set=rings.default.instance_port=" + port));
    }
    node = cluster.node("ring-2");
    recipes = new ProxyRecipes(programs, folder, node, dns);
    cluster.settled(cluster.nodes, SOON);
  }

  @AfterAll
  static void stop() {
    programs.close();
    cluster.close();
  }

  @Test
  @Order(1)
  void everyRecipePassesRequestsAsTheyWereSentAndLosesNoneInADeploy() throws Exception {
    registered = register(FreePorts.one(), FreePorts.one());
    proxies.put("nginx by owner", recipes.nginxByOwner("web"));
    proxies.put("HAProxy by owner", recipes.haproxyByOwner("web"));
    proxies.put("HAProxy by DNS", recipes.haproxyByDns("web"));
    proxies.put("nginx by template", recipes.nginxByTemplate("web"));
    proxies.put("HAProxy by template", recipes.haproxyByTemplate("web"));
    proxies.put("HAProxy to leader", recipes.haproxyToLeader(cluster.nodes, besideDaemons, false));
    proxies.put("its short form", recipes.haproxyToLeader(cluster.nodes, besideDaemons, true));
    EchoRequests pages = recipes.nginxToPages(besideDaemons.get(0));
    eventually(
        "the recipe for pages passes a request", () -> pages.post("a", EchoRequests.LARGE) > 0);

    try (Stalls measured = new Stalls()) {
      stalls = measured;
      int attempts = 0;
      do {
        lostInStalls.clear();
        awaitRightServers();
        deployUnderLoad();
        lostInStalls.stream().findFirst().ifPresent(Repeats::report);
        assertThat(lost).as(cluster::logs).isEmpty();
      } while (!lostInStalls.isEmpty() && ++attempts < Stalls.MAX_ATTEMPTS);
    }
    assertThat(lostInStalls).as(cluster::logs).isEmpty();
    awaitRightServers();
  }

  private void awaitRightServers() {
    for (String name : List.of("nginx by owner", "HAProxy by owner")) {
      awaitOwners(proxies.get(name), "web");
    }
    for (String name : List.of("HAProxy by DNS", "nginx by template", "HAProxy by template")) {
      eventually(
          name + " follows the weights",
          () -> {
            List<Integer> answered = answers(proxies.get(name), 16);
            return Collections.frequency(answered, registered.get(0)) == 4
                && Collections.frequency(answered, registered.get(1)) == 12;
          });
    }
    for (String name : List.of("HAProxy to leader", "its short form")) {
      eventually(
          name + " reaches only the leader",
          () ->
              answers(proxies.get(name), 3)
                  .equals(Collections.nCopies(3, portOf(cluster.leader()))));
    }
  }

  private static List<Integer> answers(EchoRequests proxy, int count) throws IOException {
    List<Integer> ports = new ArrayList<>();
    while (ports.size() < count) {
      ports.add(proxy.post("a", ""));
    }
    return ports;
  }

  private void deployUnderLoad() throws Exception {
    ScheduledExecutorService load = Executors.newScheduledThreadPool(proxies.size());
    try {
      proxies.forEach((name, proxy) -> {
        var _ =
            load.scheduleWithFixedDelay(
                () -> record(name, () -> sendNext(proxy)), 0, 100, TimeUnit.MILLISECONDS);
      });
      replaceAllAtOnce();
      restartOne();
      restartLeadersServer();
    } finally {
      load.shutdown();
      assertThat(load.awaitTermination(SOON.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
  }

  private void sendNext(EchoRequests proxy) throws IOException {
    int number = users.incrementAndGet();
    String user = "user-" + number;
    switch (number % 20) {
      case 0 -> proxy.post(user, EchoRequests.LARGE);
      case 1 -> proxy.beginUpload(user).finish();
      case 2 -> proxy.beginDownload(user).finish();
      case 3 -> proxy.beginWebSocket(user).finish();
      default -> proxy.post(user, "small");
    }
  }

  /** The old servers stop as soon as the new ones are ACTIVE, long before --hold is over. */
  private void replaceAllAtOnce() throws IOException {
    List<Integer> old = registered;
    List<EchoRequests.Rest> open = beginLongRequests();
    registered = register(FreePorts.one(), FreePorts.one());
    stopDuring(open, old);
  }

  private void restartOne() throws IOException {
    stopDuring(List.of(), registered.subList(0, 1));
    register(registered.get(0));
  }

  private void restartLeadersServer() throws IOException {
    DaemonProcess leader = cluster.leader();
    int port = portOf(leader);
    List<EchoRequests.Rest> open = beginLongRequests();
    assertThat(Commands.run(leader, "drain")).startsWith("0 ");
    stopDuring(open, List.of(port));
    servers.put(port, programs.start(leader, "exec " + SERVER + port));
    cluster.until(SOON, "the server is back", () -> listens(port));
    assertThat(Commands.run(leader, "drain --undo")).startsWith("0 ");
    cluster.settled(cluster.nodes, SOON);
  }

  private List<EchoRequests.Rest> beginLongRequests() {
    List<EchoRequests.Rest> open = new ArrayList<>();
    proxies.forEach((name, proxy) ->
        record(
            name,
            () -> {
              for (EchoRequests.Rest rest :
                  List.of(
                      proxy.beginUpload("a"),
                      proxy.beginDownload("b"),
                      proxy.beginWebSocket("c"))) {
                open.add(() -> record(name + ", begun before the deploy", rest));
              }
            }));
    return open;
  }

  /** Stops servers, and finishes the open requests once their ports are closed. */
  private void stopDuring(List<EchoRequests.Rest> open, List<Integer> ports) throws IOException {
    ports.forEach(port -> servers.get(port).destroy());
    cluster.until(SOON, "the ports are closed", () -> ports.stream().noneMatch(RoutingIT::listens));
    for (EchoRequests.Rest rest : open) {
      rest.finish();
    }
    for (int port : ports) {
      programs.result(servers.get(port));
    }
  }

  private void record(String proxy, EchoRequests.Rest exchange) {
    long began = System.nanoTime();
    try {
      exchange.finish();
    } catch (IOException | RuntimeException | AssertionError failure) {
      Duration stall = stalls.longestSince(began - BEFORE_A_REQUEST.toNanos());
      (stall.compareTo(STALL) < 0 ? lost : lostInStalls)
          .add("%s, after a stall of %d ms: %s".formatted(proxy, stall.toMillis(), failure));
    }
  }

  /**
   * Starts servers at the daemons that the proxies don't use, and waits until they are ACTIVE. Each
   * has its own daemon, so that any host can be drained.
   */
  private static List<Integer> register(Integer... ports) throws IOException {
    for (int i = 0; i < ports.length; i++) {
      String line =
          "exec ring-daemon register web --address=127.0.0.1 --port=%d --id=%1$d --weight=%d -- %s%1$d";
      servers.put(
          ports[i],
          programs.start(cluster.others(node).get(i), line.formatted(ports[i], 1 + 2 * i, SERVER)));
    }
    for (int port : ports) {
      cluster.until(
          SOON,
          port + " is ACTIVE",
          () -> node.page("/api/v1/rings/web/instances/" + port).contains("\"state\":\"ACTIVE\""));
    }
    return List.of(ports);
  }

  @Test
  @Order(2) // it stops a daemon
  void proxiesAndTheGoClientFindTheSameOwnersAsTheDaemon() throws Exception {
    List<EchoRequests> byOwner =
        List.of(recipes.nginxByOwner("default"), recipes.haproxyByOwner("default"));
    byOwner.forEach(proxy -> awaitOwners(proxy, "default"));

    Path module = Programs.ROOT.resolve("clients/go");
    Files.writeString(folder.resolve("main.go"), Docs.block("client-go.md", "go"));
    String get =
        Docs.block("client-go.md", "shell")
            .replace("../ring-daemon/clients/go", "'" + module + "'");
    int one = DaemonProcess.freePort();
    int two = DaemonProcess.freePort();
    String example =
"""
set -e; export GOPROXY=off; go mod init example
%1$s
go build -o example .
./example %2$d & first=$!
./example %3$d & second=$!
trap 'kill $first $second 2>/dev/null || true' EXIT
ports() { for id in $(seq 40); do curl -s "http://127.0.0.1:%2$d/user/$id" || true; done | sed -n 's/.*served on //p' | sort -u | xargs; }
until [ "$(ports | wc -w)" = 2 ]; do sleep 0.2; done
kill $second; wait $second
echo "after the second has left: $(ports)."
kill $first; wait $first
""";
    assertThat(programs.run(node, example.formatted(get, one, two)))
        .startsWith("0 ")
        .contains("after the second has left: " + one + ".");
    String urls =
        cluster.nodes.stream()
            .map(it -> "http://127.0.0.1:" + it.httpPort)
            .collect(Collectors.joining(" "));
    assertThat(
            programs.run(
                node, "TEST_DAEMONS='" + urls + "' go test -C '" + module + "' -count=1 ."))
        .startsWith("0 ok");

    byOwner.forEach(proxy -> awaitOwners(proxy, "default")); // that test has stopped ring-1
    cluster.until(
        SOON,
        "a header names the leader",
        () ->
            node.ask(node.to("/leader"))
                .orElseThrow()
                .headers()
                .firstValue("X-Ring-Leader-Id")
                .orElseThrow()
                .equals(node.leader()));
  }

  @Test
  @Order(3) // it kills another daemon
  void requestsMoveWithTheLeadWhenItsDaemonIsKilled() throws Exception {
    EchoRequests proxy = recipes.haproxyToLeader(cluster.nodes, besideDaemons, false);
    List<DaemonProcess> left = cluster.others(cluster.node("ring-1"));
    cluster.until(
        SOON,
        "one of two leads",
        () -> Set.of("ring-2", "ring-3").contains(String.valueOf(Cluster.agreedLeader(left))));
    DaemonProcess old = cluster.node(Cluster.agreedLeader(left));
    DaemonProcess next = left.get(1 - left.indexOf(old));
    eventually(
        "the leader's server answers",
        () -> answers(proxy, 3).equals(Collections.nCopies(3, portOf(old))));
    old.kill();
    eventually(
        "the next leader's server answers",
        () -> answers(proxy, 3).equals(Collections.nCopies(3, portOf(next))));
    assertThat(next.metric("ring_daemon_loop_failures_total")).isZero();
  }

  private static void awaitOwners(EchoRequests proxy, String ring) {
    for (int i = 0; i < 30; i++) {
      String user = i + " a&b=c, +%";
      String owners = "/api/v1/rings/" + ring + "/owners?key=" + PercentEncoding.encode(user);
      eventually(
          "port " + proxy.port() + " reaches the owner of " + user,
          () ->
              node.json(owners)
                  .at("/instances/0/address")
                  .asString("")
                  .endsWith(":" + proxy.post(user, "body")));
    }
  }

  /** Requests may fail meanwhile, because a proxy is starting. */
  private static void eventually(String what, Callable<Boolean> condition) {
    cluster.until(
        SOON,
        what,
        () -> {
          try {
            return condition.call();
          } catch (IOException | AssertionError failure) {
            System.out.println(what + ": " + failure);
            return false;
          }
        });
  }

  private static int portOf(DaemonProcess daemon) {
    return besideDaemons.get(cluster.nodes.indexOf(daemon));
  }

  private static boolean listens(int port) {
    try {
      new Socket(InetAddress.getLoopbackAddress(), port).close();
      return true;
    } catch (IOException refused) {
      return false;
    }
  }
}
