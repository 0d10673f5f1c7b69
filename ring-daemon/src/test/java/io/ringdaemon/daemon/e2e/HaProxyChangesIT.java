package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.Processes;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.token.HashFunction;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

/** The Lua file in HAProxy follows the changes of a made-up ring, and fetches only new tokens. */
@Tag("slow")
class HaProxyChangesIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String WHOLE = "the whole ring";
  private static final List<String> LABELS =
      List.of("id", "address", "state", "status", "tokenCount", "tokensHash", "tokens");

  private record Host(int port, List<Long> tokens, boolean up) {}

  private record View(int index, Map<String, Host> hosts, boolean hashed) {}

  @TempDir Path folder;
  private final HttpClient http = HttpClient.newHttpClient();
  private final Random random = new Random(1);
  private final Map<String, Host> hosts = new TreeMap<>();
  private final TreeMap<Long, Integer> owners = new TreeMap<>();
  private final List<String> downloads = new CopyOnWriteArrayList<>(); // of tokens
  private final List<Runnable> cleanups = new ArrayList<>();
  private final int port = FreePorts.one();
  private int nextPort = 9000;
  private boolean hashed = true;
  private volatile View view = new View(0, Map.of(), true);
  private volatile int taken = -1; // the index that HAProxy asked with last

  @BeforeEach
  void start() throws IOException {
    var haproxy = ProcessGroup.find("haproxy", System.getenv("PATH") + ":/usr/sbin");
    assumeTrue(haproxy.isPresent(), "needs haproxy");
    var daemon = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    daemon.createContext("/", this::answer);
    daemon.start();
    cleanups.add(() -> daemon.stop(0));
    Files.writeString(
        folder.resolve("haproxy.cfg"),
        Docs.block("routing.md", "haproxy")
            .replace(":8001", "127.0.0.1:" + port)
            .replace("/usr/share/ring-daemon/lib", Programs.ROOT + "/ring-daemon/src/package")
            .replaceFirst(
                "do-resolve.*",
                "return status 200 content-type text/plain lf-string %[var(txn.owner_port)]"));
    ProcessBuilder builder =
        new ProcessBuilder(haproxy.get().toString(), "-db", "-f", "haproxy.cfg")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile());
    builder.environment().put("RING_DAEMON_PORT", "" + daemon.getAddress().getPort());
    Process process = builder.start();
    cleanups.add(() -> Processes.kill(process));
    for (int i = 0; i < 8; i++) {
      join("host-" + i);
    }
  }

  @AfterEach
  void stop() {
    cleanups.forEach(Runnable::run);
  }

  @Test
  void onlyNewTokensAreFetched() throws Exception {
    publish();
    setHealthy("host-1", false);
    hosts.remove("host-2");
    assertThat(publish()).isEmpty();
    setHealthy("host-1", true);
    assertThat(publish()).isEmpty();

    String awkward = "zürich/1 %?\"]},{\"id\":\"x\\";
    join(awkward);
    join("host-3"); // as many tokens as before, but others
    assertThat(publish()).containsExactly("host-3", awkward);

    List.copyOf(hosts.keySet()).forEach(id -> setHealthy(id, false));
    assertThat(publish()).as("the last ring stays").isEmpty();
    setHealthy("host-4", true);
    assertThat(publish()).isEmpty();
  }

  @Test
  void theWholeRingIsFetchedIfThatIsCheaperOrAnInstanceCannotBe() throws Exception {
    publish();
    join("gone");
    assertThat(publish()).containsExactly("gone", WHOLE);
    List.of("a", "b", "c", "d", "e").forEach(this::join);
    assertThat(publish()).containsExactly(WHOLE);
    hosts.keySet().retainAll(List.of("a", "b"));
    assertThat(publish()).as("most points have no instance").containsExactly(WHOLE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void ownersAreRightAfterRandomChangesAndAnotherReleaseOfTheDaemon(boolean newer)
      throws Exception {
    for (int step = 0; step < 24; step++) {
      hashed = newer == (step < 18);
      String id = "host-" + random.nextInt(10);
      switch (hosts.containsKey(id) ? random.nextInt(4) : 0) {
        case 0 -> join(id);
        case 1 -> hosts.remove(id);
        default -> setHealthy(id, !Objects.requireNonNull(hosts.get(id)).up());
      }
      publish();
    }
  }

  private void join(String id) {
    hosts.put(id, new Host(nextPort++, random.longs(16, 0, 1L << 32).boxed().toList(), true));
  }

  private void setHealthy(String id, boolean up) {
    hosts.computeIfPresent(id, (same, host) -> new Host(host.port(), host.tokens(), up));
  }

  /** Lets HAProxy take the changes, checks its owners, and returns whose tokens it fetched. */
  private List<String> publish() throws Exception {
    if (hosts.values().stream().anyMatch(Host::up)) {
      owners.clear();
      hosts.values().stream()
          .filter(Host::up)
          .forEach(host -> host.tokens().forEach(token -> owners.put(token, host.port())));
    }
    downloads.clear();
    view = new View(view.index() + 1, new TreeMap<>(hosts), hashed);
    await()
        .atMost(SOON)
        .pollInterval(Duration.ofMillis(10))
        .untilAsserted(() -> assertThat(taken).as(this::log).isEqualTo(view.index()));
    for (int i = 0; i < 40; i++) {
      String key = "user-" + random.nextInt();
      long token = Integer.toUnsignedLong(HashFunction.MIXED.tokenOf(key));
      var owner = Objects.requireNonNullElse(owners.higherEntry(token), owners.firstEntry());
      var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port)).timeout(SOON);
      var answer =
          http.send(request.header("X-User", key).build(), HttpResponse.BodyHandlers.ofString());
      assertThat(answer.body()).as(this::log).isEqualTo("" + owner.getValue());
    }
    return List.copyOf(downloads);
  }

  /** Answers long polls at once. The instance "gone" has left when it is asked for. */
  private void answer(HttpExchange call) throws IOException {
    View now = view;
    String query = call.getRequestURI().getQuery();
    String[] path = call.getRequestURI().getPath().split("/instances/", 2);
    boolean withTokens = query.contains("tokens=true&keyHashes=fnv1a,mixed");
    ObjectNode json = JsonTree.NODES.objectNode();
    if (path.length == 2) {
      downloads.add(path[1]);
      json = path[1].equals("gone") ? json : instance(now, path[1], withTokens);
    } else {
      var instances = json.put("keyHash", "mixed").putArray("instances");
      now.hosts().keySet().forEach(id -> instances.add(instance(now, id, withTokens)));
      if (withTokens) {
        downloads.add(WHOLE);
      }
      if (query.endsWith("index=" + now.index())) {
        taken = now.index();
      }
    }
    byte[] body = json.toString().getBytes(StandardCharsets.UTF_8);
    call.getResponseHeaders().set("X-Ring-Index", "" + now.index());
    call.sendResponseHeaders(json.isEmpty() ? 404 : 200, body.length);
    call.getResponseBody().write(body);
    call.close();
  }

  private static ObjectNode instance(View now, String id, boolean withTokens) {
    Host host = Objects.requireNonNull(now.hosts().get(id), id);
    ObjectNode json =
        JsonTree.NODES
            .objectNode()
            .put("id", id)
            .put("address", "127.0.0.1:" + host.port())
            .put("state", "ACTIVE")
            .put("status", host.up() ? "healthy" : "down")
            .put("tokenCount", host.tokens().size());
    if (now.hashed()) {
      json.put("tokensHash", Integer.toHexString(host.tokens().hashCode()));
      ObjectNode labels = json.putObject("registration").putObject("labels");
      LABELS.forEach(name -> labels.put(name, "1").put("\"" + name, "[1],{\"id\":\"a"));
    }
    if (withTokens) {
      host.tokens().forEach(json.putArray("tokens")::add);
    }
    return json;
  }

  private String log() {
    return contentOf(folder.resolve("log").toFile());
  }
}
