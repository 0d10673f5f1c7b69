package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.Processes;
import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.harness.Hosts;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * The manual's examples for curl, HAProxy, nginx and Prometheus work on the cluster of
 * docs/getting-started.md, which has HTTPS and accounts. They are read from the pages, and run on
 * the first of three network namespaces with the manual's addresses. Only paths are replaced.
 */
@Tag("slow")
@Tag("alone")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ExamplesIT {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final Pattern PROBLEM = Pattern.compile("\"status\":[45]\\d\\d");
  private static final String API = "http://127.0.0.1:7980/api/v1";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path folder;

  private static final List<Process> processes = new ArrayList<>();
  private static final List<Process> daemons = new ArrayList<>();
  private static Hosts hosts;

  @BeforeAll
  static void formCluster() throws Exception {
    Optional<String> obstacle = Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle::orElseThrow);
    hosts = new Hosts(3);
    for (int host = 1; host <= 3; host++) {
      Files.createDirectory(home(host));
      hosts.ask(host, "ip", "address", "add", "10.0.0." + (4 + host) + "/24", "dev", "net0");
    }
    assumeTrue(
        run(1, "which nginx haproxy prometheus").startsWith("0 "),
        "needs nginx, HAProxy and Prometheus");
    String page = Files.readString(Programs.ROOT.resolve("docs/getting-started.md"));
    for (int host = 1; host <= 3; host++) {
      String init = matches("host-" + host + "# (ring-daemon init .*)", page).get(0);
      String token = host == 1 ? "" : " < ../host-1/printed";
      succeeds(
          host, init + " --dir=/etc/ring-daemon/ --node-name=host-" + host + token + " > printed");
      nginx(host, "server { listen 9000; return 200 host-" + host + "; }");
      configure(host);
      daemons.add(
          start(host, "exec ring-daemon run --config.file=/etc/ring-daemon/ring-daemon.yaml"));
      prints("live", "curl -s http://10.0.0." + (4 + host) + ":7980/live");
    }
    prints("Healthy. host-", "curl -s " + API + "/health");
  }

  /** Adds the options that the pages ask for to the file that {@code init} has written. */
  private static void configure(int host) throws IOException {
    Files.writeString(home(host).resolve("node-1.json"), "[{\"targets\": [\"10.0.0.9:9100\"]}]");
    var yaml = new YAMLMapper();
    Path file = home(host).resolve("etc/ring-daemon.yaml");
    var config = (ObjectNode) yaml.readTree(file);
    String pairs = Files.readString(Programs.ROOT.resolve("docs/prometheus-ha.md"));
    for (String options :
        List.of(
            Docs.block("routing.md", "yaml"),
            Docs.block("locks.md", "yaml"),
            Docs.block("scrape-targets.md", "yaml"),
            Docs.block("prometheus-ha.md", "yaml").replace("10.0.0.9:9090", "10.0.0.5:9000"),
            matches("`(ha: \\{listen_address.*?)`", pairs).get(0))) {
      config = yaml.readerForUpdating(config).readValue(withPaths(host, options));
    }
    yaml.writeValue(file, config);
  }

  @AfterAll
  static void stopCluster() throws IOException {
    processes.forEach(Processes::kill);
    if (hosts != null) {
      hosts.close();
    }
    DaemonLog.assertNoExceptionBelow(folder);
  }

  @Test
  void everyAddressAndCurlCommandIsAnswered() throws Exception {
    List<String> commands = new ArrayList<>();
    for (Path page : Docs.pages()) {
      String text = Files.readString(page);
      matches("<(http://127.0.0.1:7980/.*?)>", text)
          .forEach(url -> commands.add("curl -f -o /dev/null -H 'Accept: text/html' " + url));
      commands.addAll(matches("`(curl [^`]*:7980/[^`]*)`", text));
    }
    Docs.commands().stream()
        .filter(it -> !it.page().endsWith("partition-rings.md")) // starts a cluster of its own
        .map(Docs.Command::text)
        .filter(it -> it.startsWith("curl ") && !forgets(it))
        .filter(it -> !it.contains("forget=b ")) // ReadmeIT runs it with the README's two daemons
        .forEach(commands::add);
    assertThat(commands).hasSizeGreaterThan(12);
    String leader = leader();
    String key = keyOf("host-1");

    for (String command : commands) {
      String line = command.replace("ring=RING&key=KEY", "ring=default&key=" + key);
      if (line.contains("text/event-stream")) {
        Process stream = start(1, line + " > events");
        prints("data: {", "cat events");
        Processes.kill(stream);
        Files.delete(home(1).resolve("events"));
      } else {
        int host = line.contains(":7980/leader") ? Integer.parseInt(leader.substring(5)) : 1;
        assertThat(decided(host, line)).as(line).startsWith("0 ").doesNotContainPattern(PROBLEM);
      }
    }
  }

  private static boolean forgets(String command) {
    return command.contains("DELETE") && command.contains("/instances/");
  }

  @Test
  @Order(Integer.MAX_VALUE) // last, because it stops a host
  void anOperatorForgetsAHostOverHttps() throws Exception {
    Processes.kill(daemons.get(2));
    prints("host-3 is down", "curl -s " + API + "/health");

    succeeds(
        1,
        Docs.commands().stream()
                .map(Docs.Command::text)
                .filter(ExamplesIT::forgets)
                .findFirst()
                .orElseThrow()
            + " -f");

    assertThat(run(1, "curl -s " + API + "/rings/default/instances/host-3"))
        .contains("\"status\":404");
  }

  @Test
  void theCronLineRunsOnOneHostAndPrintsOnlyErrors() throws Exception {
    String page = Files.readString(Programs.ROOT.resolve("docs/jobs-reference.md"));
    String line =
        matches("\n0 3 \\* \\* \\* +(.*curl .*)", page)
            .get(0)
            .replace("/usr/local/bin/backup", "echo backed up");
    assertThat(line).as("cron ends a command at a percent sign").doesNotContain("%");

    assertThat(decided(1, line)).contains("backed up");
    assertThat(decided(2, line)).as("the turn is taken").isEqualTo("1 ");
    assertThat(run(3, line.replace("worker.token", "gossip.keys"))).contains("401");
  }

  @Test
  void curlElectsALeaderWithConsulsApi() throws Exception {
    String script =
        Docs.commands(Programs.ROOT.resolve("docs/locks.md")).stream()
            .map(Docs.Command::text)
            .filter(it -> !it.strip().matches("(?s)(consul|patronictl) .*"))
            .collect(Collectors.joining("\n", "set -e\n", ""));

    assertThat(decided(1, script)).startsWith("0 true").contains("\"Session\"");
  }

  @Test
  void haProxyFindsTheLeader() throws Exception {
    Process proxy = haproxy("route-to-leader.md");
    // HAProxy takes turns, so three requests reach every server that passes its check.
    String thrice = "curl -s" + " 127.0.0.1:8000".repeat(3);
    await(() -> assertThat(run(1, thrice)).isEqualTo("0 " + leader().repeat(3)));
    Processes.kill(proxy);
  }

  @Test
  void haProxyFindsTheDaemonsOfPrometheusPairsReady() throws Exception {
    Process proxy = haproxy("prometheus-ha.md", "global", "stats socket ipv4@127.0.0.1:9999");
    prints(
        "3\n", "echo 'show stat' | curl -s telnet://127.0.0.1:9999 | grep -c ',UP,.*,L7OK,200,'");
    prints("x-ring-daemon", "curl -si -X POST 127.0.0.1:9200/api/v1/write");
    Processes.kill(proxy);
  }

  @Test
  void bothProxiesFindTheOwnerOfAKey() throws Exception {
    Process haproxy = haproxy("routing.md");
    Process nginx = nginx(1, Docs.block("routing.md", "nginx"));
    for (String owner : List.of("host-1", "host-2", "host-3")) {
      prints(
          owner + owner, "curl -s -H 'X-User: " + keyOf(owner) + "' 127.0.0.1:8000 127.0.0.1:8001");
    }
    Processes.kill(haproxy);
    Processes.kill(nginx);
  }

  @Test
  void nginxServesThePagesWithAndWithoutItsOwnPassword() throws Exception {
    List<String> recipes = Docs.blocks("security.md", "nginx");
    String token = Files.readString(home(1).resolve("etc/operator.token")).strip();
    Files.writeString(home(1).resolve("passwords"), "office:{PLAIN}sesame\n");
    Process nginx =
        nginx(
            1,
            "server { listen 81; %s } server { listen 82; %s } server { listen 83; %s }"
                .formatted(
                    recipes.get(0),
                    recipes.get(1),
                    recipes.get(1).replace("\"\"", "\"Bearer " + token + "\"")));
    String status = "curl -s -o /dev/null -w 'status %{http_code}' ";
    String change = "/rings/api/v1/rings/default/instances/none -X DELETE -u office:sesame";

    prints("status 200", status + "127.0.0.1:81/rings/ring");
    prints("status 401", status + "127.0.0.1:82/rings/ring");
    prints("status 200", status + "127.0.0.1:82/rings/ring -u office:sesame");
    prints("status 401", status + "127.0.0.1:82" + change);
    prints("status 404", status + "127.0.0.1:83" + change);
    prints("Unknown token.", "curl -s 127.0.0.1:81" + change);
    prints(
        "host-2",
        "RING_DAEMON_PASSWORD=sesame ring-daemon members --url=127.0.0.1:82/rings --user=office");
    Processes.kill(nginx);
  }

  @Test
  void prometheusScrapesDaemonsAndGetsItsTargets() throws Exception {
    String local = Docs.block("monitoring/README.md", "yaml");
    String remote =
        local
            .substring(local.indexOf("  - job_name"))
            .replace("ring-daemon\n", "remote\n")
            .replace("127.0.0.1", "10.0.0.6")
            .replaceAll("# (\\w+: )", "$1");
    String shared = "  - job_name: node\n    " + Docs.block("scrape-targets.md", "yml");
    Files.writeString(
        home(1).resolve("prometheus.yml"),
        withPaths(1, "global: {scrape_interval: 1s}\n" + local + remote + shared));
    succeeds(1, "cat ../host-*/etc/http.pem > ring-ca.pem && cp etc/reader.token ring-token");
    Process prometheus =
        start(1, "exec prometheus --config.file=prometheus.yml --storage.tsdb.path=samples");

    prints("\"2\"]", "curl -s 127.0.0.1:9090/api/v1/query -d 'query=sum(up)'");
    prints("10.0.0.9:9100", "curl -s 127.0.0.1:9090/api/v1/targets");
    Processes.kill(prometheus);
  }

  @Test
  void withoutATokenOtherHostsGetOnlyTheChecks() throws Exception {
    assertThat(run(2, "curl -s http://10.0.0.5:7980/metrics")).contains("This port uses TLS");
    assertThat(run(2, "curl -sk https://10.0.0.5:7980/api/v1/rings")).contains("\"status\":401");
    assertThat(run(2, "curl -si -H 'Accept: text/html' http://10.0.0.5:7980/ring"))
        .contains(" 307 ", "https://10.0.0.5:7980/ring");
    assertThat(run(1, "curl -s -H 'Host: other.test' " + API + "/rings"))
        .contains("\"status\":421");
  }

  private static String leader() throws Exception {
    String ask = "curl -fsI " + API + "/rings/default/leader";
    return Awaitility.await()
        .atMost(LIMIT)
        .until(() -> matches("X-Ring-Leader-Id: (\\S+)", run(1, ask)), found -> !found.isEmpty())
        .get(0);
  }

  private static String keyOf(String owner) throws Exception {
    String ask = "curl -sI '" + API + "/rings/default/owners?key='$key";
    String search =
        "for key in $(seq 100); do %s | grep -q 'Owner-Id: %s' && echo $key && break; done";
    return Awaitility.await()
        .atMost(LIMIT)
        .until(() -> run(1, search.formatted(ask, owner)), found -> found.startsWith("0 "))
        .substring(2)
        .strip();
  }

  private static Process haproxy(String page, String... more) throws IOException {
    String config = Docs.block(page, "haproxy") + String.join("\n", more) + "\n";
    Files.writeString(home(1).resolve("haproxy.cfg"), withPaths(1, config));
    return start(1, "exec haproxy -db -f haproxy.cfg");
  }

  private static Process nginx(int host, String servers) throws IOException {
    String folders =
        Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
            .map(it -> it + "_temp_path temp;")
            .collect(Collectors.joining());
    Path config = Files.createTempFile(home(host), "nginx", ".conf");
    Files.writeString(
        config,
        "daemon off; master_process off; pid %s.pid; error_log stderr; events {} http { access_log off; %s\n%s}"
            .formatted(config, folders, withPaths(host, servers)));
    return start(host, "exec nginx -e stderr -p . -c " + config);
  }

  private static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(it -> it.group(1)).toList();
  }

  private static Path home(int host) {
    return folder.resolve("host-" + host);
  }

  private static String withPaths(int host, String text) {
    return text.replace("/etc/ring-daemon/", home(host) + "/etc/")
        .replaceAll("/etc/(nginx|prometheus(/targets)?)/", home(host) + "/")
        .replace("/usr/share/ring-daemon/lib/", Programs.ROOT + "/ring-daemon/src/package/");
  }

  /** Waits until a line of the shell on the first host prints {@code expected}. */
  private static void prints(String expected, String line) {
    await(() -> assertThat(run(1, line)).as(line).contains(expected));
  }

  private static void await(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(assertion);
  }

  private static String decided(int host, String line) throws Exception {
    String metrics = "curl -sf http://127.0.0.1:7980/metrics || true";
    return Requests.run(() -> hosts.ask(host, "sh", "-c", metrics), () -> run(host, line));
  }

  private static void succeeds(int host, String line) throws Exception {
    assertThat(run(host, line)).as(line).startsWith("0 ");
  }

  /** The exit code, a space, and the output. */
  private static String run(int host, String line) throws Exception {
    Path output = Files.createTempFile(folder, "output", "");
    Process process = shell(host, line).redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).as(line).isTrue();
      return process.exitValue() + " " + Files.readString(output);
    } finally {
      Processes.kill(process);
    }
  }

  /** Starts a program that runs until it is stopped. A failed test leaves its log in the folder. */
  private static Process start(int host, String line) throws IOException {
    Path log = folder.resolve("program-" + processes.size() + ".log");
    Process process = shell(host, line).redirectOutput(log.toFile()).start();
    processes.add(process);
    return process;
  }

  private static ProcessBuilder shell(int host, String line) {
    var shell =
        new ProcessBuilder(hosts.in(host, List.of("sh", "-c", withPaths(host, line))))
            .directory(home(host).toFile())
            .redirectErrorStream(true);
    shell
        .environment()
        .put("PATH", Programs.ROOT + "/scripts:" + System.getenv("PATH") + ":/usr/sbin");
    shell.environment().put("JAVA_HOME", System.getProperty("java.home"));
    shell.environment().put("RING_DAEMON_PROFILE", "small");
    return shell;
  }
}
