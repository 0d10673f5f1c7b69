package io.ringdaemon.feature.targets;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.SteppedLoop;
import io.ringdaemon.daemon.config.TargetsConfig;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A real Prometheus reads the same files by {@code file_sd} and through a list, and must find the
 * same targets and labels. It drops them all, so nothing is scraped.
 */
@Tag("slow")
class FileSdTest {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String EMOJI = "\uD83D\uDE80";

  /** Prometheus reads files in order, so with this one it has read them all. */
  private static final String LAST = "last.json";

  @TempDir Path folder;
  private final Map<String, String> texts = new TreeMap<>(); // by file
  private final List<String> readable = new ArrayList<>();
  private final Map<String, String> onlyHere = new TreeMap<>(); // by file, its last target

  private void files() throws IOException {
    String labels = "- targets: [a]\n  labels: ";
    read("yml", labels + "{v: 1.10, o: 010, x: 0x1F, on: yes, d: 2001-01-01, t: 1:30, 'e': 1e3}");
    read("yml", labels + "{a: ~, b: Null, c: NULL, d: null, e: , f: '~', g: \"null\", h: nULL}");
    read("yml", labels + "{a: !!str ~, b: !!null '', c: !!binary S8O2bG4=, d: !own x}");
    read("yml", labels + "\n    a: |\n      x\ty\n      \tz\n    b: >-\t#\n      x\n      y\n");
    read("yml", labels + "\n    a: |\n      no line break at the end");
    read("yml", labels + "{a: \"\\t\\u00e4\\x41\\\"\\U0001F680\", b: 'it''s', c: a#b}");
    read("yml", labels + "{a: '" + ("x" + EMOJI).repeat(2_000) + "',\tb: 'x\ty'}");
    read("yml", ("#" + EMOJI + "\n").repeat(1_500) + "- targets:\t[a]");
    read("yml", "- targets:\t\n  - 'a'\t# rack\t4\n  - b\t\n  labels:\n    x:\t\ty\tz\t\n");
    read("yml", "\uFEFF- targets:\t[a,\tb]\r\n  labels:\t{x:\t\"\t\"}\t\r\n");
    read("yml", "[\n\t{\n\t\t\"targets\": [\n\t\t\t\"a\",\n\t \tb\n\t\t]\n\t}\n]\n");
    read("yml", "---\n- targets: [a]\n---\n");
    read("yml", "%YAML 1.1\n---\n- targets: [a]\n...\n");
    read("yml", "- targets: [a]\n---\n- targets: [b]\n");
    read("yml", "- targets: [a]\n---\n'open");
    read(
        "yml",
        "- targets: [a:1, '[::1]:2', http://b/c, 80, ~, a:1]\n- {}\n- {targets: , labels: }");
    read("yml", labels + "\n    <<: &c {env: prod}\n    team: db\n- {targets: [b], labels: *c}");
    read("yml", "- labels: &x {a: b}\n- labels: &y {c: d}\n" + labels + "{<<: [*x, *y], e: f}");
    read("yml", "- labels: &x {a: b}\n- labels: &y {<<: *x, c: d}\n" + labels + "{<<: *y}");
    read("yml", "- &g {labels: {a: &v b}}\n- <<: *g\n  targets: [*v, &v c, *v]");
    read("yml", "- &g {targets: [a]}\n- *g");
    String many = IntStream.range(0, 10_500).mapToObj(i -> "h" + i).toList().toString();
    read("yml", "- targets: &all " + many + "\n- {targets: *all, labels: {module: ssh}}");
    read("YAML", labels + "{__meta_filepath: mine, __address__: b, __param_x: y}");
    readable.add(write("yml", labels + "{city: Köln}", UTF_16));
    read("json", "[{'Targets': ['a'], 'LABELS': {'Env': 'prod', 'env': 'test', 'no': null}}]");
    read("json", "[{'targets': ['a'], 'labels': {'a': 'b'}, 'labels': {'c': 'd', 'c': 'e'}}]");
    read("json", "[{'targets': ['a'], 'targets': ['c', null], 'labels': null}, {}]");
    read("json", "[{'targets': ['a'], 'labels': {'a': '\\ud83d\\ude80 \\ud83d \\u0000 \\/'}}]");

    for (String name : List.of("team-name", "a.b", "1st", "größe", "a b", "a:b", "")) {
      write("yml", "- targets: [good]\n" + labels + "{'" + name + "': x}", UTF_8);
      write("json", "[{'targets': ['a'], 'labels': {'" + name + "': 'x'}}]", UTF_8);
    }
    for (String refused :
        List.of(
            labels + "{a: b, a: c}",
            labels + "{a: [b]}",
            labels + "*unknown",
            labels + "&self {<<: *self}",
            labels + "{<<: text}",
            labels + "[a]",
            labels + "\n\ta: b",
            labels + "{a: \u0007}",
            "- targets: [a]\n  targets: [b]",
            "- Targets: [a]",
            "- targets: a",
            "- targets: [a]\n  job: b",
            "- targets: [a]\n- targets: [b",
            "targets: [a]")) {
      write("yml", refused, UTF_8);
    }
    write("yml", labels + "{city: Köln}", ISO_8859_1);
    for (String refused : List.of("[{'targets': ['a'],}]", "[{'targets': ['a']}] x", "[['a']]")) {
      write("json", refused, UTF_8);
    }

    readOnlyHere(
        "json", "[{'targets': ['a'], 'labels': {'v': 1.10, 'b': true}}]", "b=true, v=1.10");
    readOnlyHere("json", "\uFEFF[{'targets': ['a'], 'labels': {'b': 'c'}}]", "b=c");
    readOnlyHere("yml", "-\n" + labels + "{b: c}", "b=c");
    readOnlyHere("yml", labels + "{b: own, <<: [{b: x, c: first}, {c: y}]}", "b=own, c=first");
    Files.writeString(folder.resolve(LAST), "[{\"targets\": [\"a\"]}]");
  }

  private void read(String type, String text) throws IOException {
    readable.add(write(type, text, UTF_8));
  }

  private void readOnlyHere(String type, String text, String labels) throws IOException {
    onlyHere.put(write(type, text, UTF_8), "{__address__=a, " + labels + "}");
  }

  /** In JSON, ' stands for ". */
  private String write(String type, String text, Charset charset) throws IOException {
    Path file = Files.createDirectories(folder.resolve("dc" + texts.size() % 2 + "/sd"));
    file = file.resolve(texts.size() + "." + type);
    Files.writeString(file, type.equals("json") ? text.replace('\'', '"') : text, charset);
    texts.put(file.toString(), text.substring(0, Math.min(200, text.length())));
    return file.toString();
  }

  @Test
  void prometheusFindsTheSameTargetsBothWays() throws Exception {
    Optional<Path> program = ProcessGroup.find("prometheus", System.getenv("PATH") + ":/usr/sbin");
    assumeTrue(program.isPresent(), "no prometheus here: apt-get install prometheus");
    files();
    List<String> patterns =
        List.of("dc[01]/sd/*.yml", "d??/sd/*.json", "dc[^2]/s?/*.YAML", LAST).stream()
            .map(pattern -> folder + "/" + pattern)
            .toList();
    TargetList list = list(patterns);

    JsonNode found = discover(program.get(), patterns, list);

    Map<String, List<String>> direct = byFile(found, "file");
    Map<String, List<String>> shared = byFile(found, "ring");
    String problems = String.join("\n", list.problems());
    assertThat(direct.keySet()).containsAll(readable);
    SoftAssertions softly = new SoftAssertions();
    texts.forEach((file, text) -> {
      List<String> expected = direct.getOrDefault(file, List.of());
      if (onlyHere.containsKey(file)) {
        expected = List.of(onlyHere.get(file));
      }
      softly.assertThat(shared.getOrDefault(file, List.of())).as(text).isEqualTo(expected);
      softly.assertThat(!expected.isEmpty() || problems.contains(file)).as(text).isTrue();
    });
    softly.assertAll();
  }

  private static TargetList list(List<String> patterns) {
    SteppedLoop loop = new SteppedLoop();
    var config = new TargetsConfig("", patterns, List.of(), "address");
    var sources = new Sources(config, new AtomicLong(30 << 20), Runnable::run);
    var ring = Views.ring("default", 1, "a:ACTIVE:1");
    TargetList list = new TargetList("node", sources, loop.world(), "a", ring);
    loop.standStill(Duration.ofMinutes(2));
    sources.refresh(loop.nanoTime());
    list.update(ring);
    return list;
  }

  private static HttpServer serve(TargetList list) throws IOException {
    Site site = new Site(new FakeService().with(new Targets(List.of(list), () -> {})));
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        call -> {
          String agent = Objects.requireNonNull(call.getRequestHeaders().getFirst("User-Agent"));
          String body = site.ask("GET", list.path(), Map.of("user-agent", agent), "").body();
          call.getResponseHeaders().add("Content-Type", "application/json");
          call.sendResponseHeaders(200, 0);
          call.getResponseBody().write(body.getBytes(UTF_8));
          call.close();
        });
    server.start();
    return server;
  }

  private JsonNode discover(Path program, List<String> patterns, TargetList list) throws Exception {
    HttpServer server = serve(list);
    String config =
        """
        scrape_configs:
          - {job_name: file, relabel_configs: [action: drop], file_sd_configs: [files: %s]}
          - {job_name: ring, relabel_configs: [action: drop], http_sd_configs: [url: 'http://127.0.0.1:%d']}
        """
            .formatted(JSON.writeValueAsString(patterns), server.getAddress().getPort());
    String address = "127.0.0.1:" + FreePorts.one();
    Process prometheus =
        new ProcessBuilder(
                program.toString(),
                "--config.file=" + Files.writeString(folder.resolve("config"), config),
                "--storage.tsdb.path=" + folder.resolve("data"),
                "--web.listen-address=" + address)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
    try {
      String last = folder.resolve(LAST).toString();
      return Awaitility.await("Prometheus has the last file in both jobs")
          .atMost(Duration.ofMinutes(3))
          .pollInterval(Duration.ofMillis(500))
          .ignoreExceptions()
          .until(
              () -> dropped(address),
              all ->
                  byFile(all, "file").containsKey(last) && byFile(all, "ring").containsKey(last));
    } finally {
      prometheus.destroyForcibly().waitFor();
      server.stop(0);
    }
  }

  private static JsonNode dropped(String address) throws IOException {
    URI uri = URI.create("http://" + address + "/api/v1/targets");
    try (InputStream in = uri.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return JSON.readTree(in).at("/data/droppedTargets");
    }
  }

  /** The labels of each target, without empty ones and those that the job adds. */
  private static Map<String, List<String>> byFile(JsonNode targets, String job) {
    Map<String, List<String>> files = new TreeMap<>();
    for (JsonNode target : targets) {
      JsonNode labels = target.path("discoveredLabels");
      if (labels.path("job").asString().equals(job)) {
        files
            .computeIfAbsent(labels.path("__meta_filepath").asString(), any -> new ArrayList<>())
            .add(
                labels.properties().stream()
                    .filter(it -> !it.getKey().matches("job|__(meta_|metrics_|sc|always_|conv).*"))
                    .filter(it -> !it.getValue().asString().isEmpty())
                    .map(it -> it.getKey() + "=" + it.getValue().asString())
                    .sorted()
                    .collect(Collectors.joining(", ", "{", "}")));
      }
    }
    files.values().forEach(list -> list.sort(null));
    return files;
  }
}
