package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Starts nginx and HAProxy as the manual configures them, with other ports, paths and names of
 * rings. Each method returns a client of its proxy.
 *
 * @param node the daemon beside the proxies
 * @param dns its DNS port
 */
record ProxyRecipes(Programs programs, Path folder, DaemonProcess node, int dns) {
  static final String HAPROXY_MASTER = "-W -S unix@master.sock,mode,600 -p master.pid";

  /** The command for a HAProxy with the options {@link #HAPROXY_MASTER}. */
  static String haproxyReload() throws IOException {
    return Docs.block("ring-file.md", "shell");
  }

  EchoRequests nginxByOwner(String ring) throws IOException {
    return nginx(
        recipe("nginx", 0)
            .replace(":7980", ":" + node.httpPort)
            .replace("rings/default", "rings/" + ring)
            .replace("127.0.0.53", "127.0.0.1:" + dns),
        "");
  }

  EchoRequests haproxyByOwner(String ring) throws IOException {
    return haproxy(
        recipe("haproxy", 0)
            .replace("RING default", "RING " + ring + "\nsetenv RING_DAEMON_PORT " + node.httpPort)
            .replace("parse-resolv-conf", "nameserver test 127.0.0.1:" + dns)
            .replace("/usr/share/ring-daemon/lib", Programs.ROOT + "/ring-daemon/src/package"));
  }

  EchoRequests haproxyByDns(String ring) throws IOException {
    String settings =
        Files.readAllLines(Programs.ROOT.resolve("docs/dns.md")).stream()
            .filter(line -> line.startsWith("| HAProxy |"))
            .map(row -> row.replace("In the backend", "`backend default`"))
            .flatMap(row -> Pattern.compile("`(.*?)`").matcher(row).results())
            .map(found -> found.group(1) + "\n")
            .collect(Collectors.joining());
    return haproxy(
        recipe("haproxy", 1)
            + settings.replace(":7953", ":" + dns).replace("default.members", ring + ".members"));
  }

  EchoRequests nginxByTemplate(String ring) throws IOException {
    int port = FreePorts.one();
    String nginx = nginxCommand(recipe("nginx", 1).replace("//default", "//" + ring), port);
    follow(ring + " --template=nginx --output=ring.conf", nginx, nginx + " -s reload");
    return new EchoRequests(folder, port, "");
  }

  EchoRequests haproxyByTemplate(String ring) throws IOException {
    int port = FreePorts.one();
    // The recipe needs reloads within half a second, also beside other tests. Most of a reload
    // would go into reading the system's certificates, for an HTTP client that nothing here uses.
    String config =
        recipe("haproxy", 1)
            .replace("global", "global\nhttpclient.ssl.verify none")
            .replace("backend default", "backend " + ring);
    follow(
        ring + " --template=haproxy --output=ring.cfg",
        haproxyCommand(config, port) + " -f ring.cfg " + HAPROXY_MASTER,
        haproxyReload());
    return new EchoRequests(folder, port, "");
  }

  /** {@code servers}: the port of the application beside each of three daemons. */
  EchoRequests haproxyToLeader(List<DaemonProcess> nodes, List<Integer> servers, boolean shortForm)
      throws IOException {
    String config =
        Docs.block("route-to-leader.md", "haproxy")
            .replace("127.0.0.1:8000", ":8001")
            .replace("127.0.0.1:1 ", "127.0.0.1:" + FreePorts.one() + " ");
    for (int i = 0; i < 3; i++) {
      config =
          config.replace(
              "10.0.0.%d:9000 addr 10.0.0.%1$d port 7980".formatted(5 + i),
              "127.0.0.1:%d addr 127.0.0.1 port %d"
                  .formatted(servers.get(i), nodes.get(i).httpPort));
    }
    assertThat(config).doesNotContain("10.0.0.");
    return haproxy(
        shortForm ? config.replaceFirst("GET /leader.*\n.*expect.*", "/leader") : config);
  }

  /** The proxy for the daemon's pages, with {@code server} in the daemon's place. */
  EchoRequests nginxToPages(int server) throws IOException {
    String location = Docs.block("security.md", "nginx").replace(":7980", ":" + server);
    return nginx("server { listen 8000; " + location + "}", "/rings");
  }

  private static String recipe(String language, int place) throws IOException {
    List<String> all = new ArrayList<>(Docs.blocks("routing.md", language));
    all.addAll(Docs.blocks("ring-file.md", language));
    assertThat(all).as("each recipe needs a method here").hasSize(2);
    return all.get(place);
  }

  /** Writes the file once, starts the proxy, and keeps the file up to date. */
  private void follow(String arguments, String proxy, String reload) throws IOException {
    assertThat(programs.run(node, "ring-daemon ring " + arguments)).startsWith("0 ");
    programs.start(node, "exec " + proxy);
    programs.start(
        node, "exec ring-daemon ring %s --watch --exec='%s'".formatted(arguments, reload));
  }

  private EchoRequests nginx(String servers, String prefix) throws IOException {
    int port = FreePorts.one();
    programs.start(node, "exec " + nginxCommand(servers, port));
    return new EchoRequests(folder, port, prefix);
  }

  private EchoRequests haproxy(String config) throws IOException {
    int port = FreePorts.one();
    programs.start(node, "exec " + haproxyCommand(config, port));
    return new EchoRequests(folder, port, "");
  }

  private String nginxCommand(String servers, int port) throws IOException {
    String folders =
        Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
            .map(it -> it + "_temp_path temp;")
            .collect(Collectors.joining());
    // Workers must be able to write to the test's folder. Only root can name their user.
    String user = System.getProperty("user.name").equals("root") ? "user root;" : "";
    Files.writeString(
        folder.resolve(port + ".conf"),
        "daemon off; %s pid %d.pid; error_log stderr; events {} http { access_log off; %s\n%s}"
            .formatted(
                user, port, folders, servers.replace("listen 8000", "listen 127.0.0.1:" + port)));
    return "nginx -e stderr -p . -c " + port + ".conf";
  }

  private String haproxyCommand(String config, int port) throws IOException {
    Files.writeString(
        folder.resolve(port + ".cfg"), config.replace("bind :8001", "bind 127.0.0.1:" + port));
    return "haproxy -f " + port + ".cfg";
  }
}
