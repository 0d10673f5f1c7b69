package io.ringdaemon.store.etcd;

import io.ringdaemon.FreePorts;
import io.ringdaemon.store.RealServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;

/** A real etcd on free ports of loopback, in a folder of the test. */
public final class EtcdServer extends RealServer {
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(30))
          .build();

  private final int peerPort = FreePorts.one();
  private final List<String> options;
  private final String scheme;
  private String name = "t";
  private String upstream = ""; // of a proxy
  private String cluster = "t=" + peer();

  private EtcdServer(Path folder, String scheme, List<String> options) {
    super(folder, "etcd");
    this.scheme = scheme;
    this.options = options;
  }

  /** Starts one; the test is skipped, saying so, where etcd is not installed. */
  public static EtcdServer start(Path folder, String... options) throws IOException {
    return startAs("http", folder, options);
  }

  public static EtcdServer startAs(String scheme, Path folder, String... options)
      throws IOException {
    assumeInstalled();
    EtcdServer server = new EtcdServer(folder, scheme, List.of(options));
    server.start();
    return server;
  }

  private static void assumeInstalled() {
    Assumptions.assumeTrue(
        program("etcd").isPresent(),
        "etcd is not installed: apt-get install etcd-server (or -Detcd=/path/to/etcd)");
  }

  /** Starts a cluster, and adds its members to {@code started}. Its leader outlasts stalls. */
  public static void startThree(Path folder, List<EtcdServer> started) throws IOException {
    assumeInstalled();
    List<EtcdServer> members = new ArrayList<>();
    for (String name : List.of("a", "b", "c")) {
      Path home = Files.createDirectory(folder.resolve(name));
      EtcdServer member =
          new EtcdServer(home, "http", List.of("--pre-vote", "--election-timeout=5000"));
      member.name = name;
      members.add(member);
    }
    for (EtcdServer member : members) {
      member.cluster =
          String.join(",", members.stream().map(it -> it.name + "=" + it.peer()).toList());
      member.launch();
      started.add(member);
    }
    members.forEach(member -> member.awaitAnswer());
  }

  private String peer() {
    return "http://127.0.0.1:" + peerPort;
  }

  private String status(String field) throws IOException, InterruptedException {
    return post("maintenance/status", "{}")
        .replaceAll("(?s).*\"" + field + "\":\"(\\d+)\".*", "$1");
  }

  /** If this member leads, hands the lead to another one. */
  public void stopLeading(List<EtcdServer> members) throws IOException, InterruptedException {
    if (status("leader").equals(status("member_id"))) {
      EtcdServer next = members.get((members.indexOf(this) + 1) % members.size());
      post(
          "maintenance/transfer-leadership", "{\"targetID\":\"" + next.status("member_id") + "\"}");
    }
    members.forEach(member -> member.awaitAnswer());
  }

  @Override
  public void snapshot(Path file) throws IOException, InterruptedException {
    snapshot(file, "");
  }

  /** The password of {@code user} is its name. Empty: etcd has no users. */
  public void snapshot(Path file, String user) throws IOException, InterruptedException {
    etcdctl(
        "snapshot", "save", file.toString(), "--user=" + (user.isEmpty() ? "" : user + ":" + user));
  }

  /** Starts a server with this one's cluster ID and present data. Later changes don't reach it. */
  public EtcdServer startCopy(Path folder) throws IOException, InterruptedException {
    EtcdServer copy = new EtcdServer(folder, scheme, options);
    stop();
    try (var files = Files.walk(data())) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.data().resolve(data().relativize(file)));
      }
    }
    start();
    copy.start();
    return copy;
  }

  /** Starts etcd's grpc-proxy before this server. */
  public EtcdServer startProxy(Path folder) throws IOException {
    EtcdServer proxy = new EtcdServer(folder, "http", List.of());
    proxy.upstream = endpoint();
    proxy.start();
    return proxy;
  }

  @Override
  public void restore(Path file) throws IOException, InterruptedException {
    restore(file, "--initial-cluster-token=etcd-cluster");
  }

  /** Another token than etcd's default gives the cluster another ID. */
  public void restore(Path file, String token) throws IOException, InterruptedException {
    stop();
    wipe();
    etcdctl(
        "snapshot",
        "restore",
        file.toString(),
        token,
        "--name=" + name,
        "--data-dir=" + data(),
        "--initial-advertise-peer-urls=" + peer(),
        "--initial-cluster=" + cluster);
    start();
  }

  public void etcdctl(String... words) throws IOException, InterruptedException {
    Assumptions.assumeTrue(program("etcdctl").isPresent(), "apt-get install etcd-client");
    List<String> command =
        new ArrayList<>(
            List.of(
                program("etcdctl").orElseThrow(),
                "--endpoints=" + endpoint(),
                "--dial-timeout=60s",
                "--command-timeout=60s"));
    command.addAll(List.of(words));
    Process run = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (run.waitFor() != 0) {
      throw new IOException(command + ": " + said);
    }
  }

  @Override
  protected List<String> command() {
    if (!upstream.isEmpty()) {
      return List.of(
          program("etcd").orElseThrow(),
          "grpc-proxy",
          "start",
          "--endpoints=" + upstream,
          "--listen-addr=" + endpoint(),
          "--data-dir=" + data());
    }
    String client = scheme + "://" + endpoint();
    String peer = peer();
    List<String> command =
        new ArrayList<>(
            List.of(
                program("etcd").orElseThrow(),
                "--name=" + name,
                "--data-dir=" + data(),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=" + cluster));
    command.addAll(options);
    return List.copyOf(command);
  }

  @Override
  protected boolean answers() {
    if (!scheme.equals("http")) {
      return true;
    }
    try {
      HttpRequest ask =
          HttpRequest.newBuilder(URI.create("http://" + endpoint() + "/health"))
              .timeout(Duration.ofSeconds(2))
              .build();
      return HTTP.send(ask, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
    } catch (IOException notYet) {
      return false;
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Asks the JSON gateway: a way that shares nothing with the client under test. */
  public String post(String path, String json) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + endpoint() + "/v3/" + path))
            .timeout(Duration.ofSeconds(30))
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();
    return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  @Override
  public void put(String key, byte[] value) throws IOException, InterruptedException {
    post("kv/put", "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64(key), base64(value)));
  }

  @Override
  public Optional<byte[]> get(String key) throws IOException, InterruptedException {
    String answer = post("kv/range", "{\"key\":\"" + base64(key) + "\"}");
    int at = answer.indexOf("\"value\":\"");
    return at < 0
        ? Optional.empty()
        : Optional.of(
            Base64.getDecoder().decode(answer.substring(at + 9, answer.indexOf('"', at + 9))));
  }

  @Override
  public void delete(String key) throws IOException, InterruptedException {
    post("kv/deleterange", "{\"key\":\"" + base64(key) + "\"}");
  }

  @Override
  public void clear() throws IOException, InterruptedException {
    post("kv/deleterange", "{\"key\":\"AA==\",\"range_end\":\"AA==\"}");
  }

  /** The revision now, then everything before it is forgotten. */
  public void compact() throws IOException, InterruptedException {
    String answer = post("kv/range", "{\"key\":\"" + base64("x") + "\"}");
    String revision = answer.replaceAll(".*\"revision\":\"(\\d+)\".*", "$1");
    post("kv/compaction", "{\"revision\":\"%s\",\"physical\":true}".formatted(revision));
  }

  private static String base64(String text) {
    return base64(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** How many logins it has begun. */
  public int logins() throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + endpoint() + "/metrics"))
            .timeout(Duration.ofSeconds(30))
            .build();
    return HTTP.send(request, HttpResponse.BodyHandlers.ofString())
        .body()
        .lines()
        .filter(it -> it.startsWith("grpc_server_started_total") && it.contains("\"Authenticate\""))
        .mapToInt(it -> Integer.parseInt(it.substring(it.lastIndexOf(' ') + 1)))
        .sum();
  }
}
