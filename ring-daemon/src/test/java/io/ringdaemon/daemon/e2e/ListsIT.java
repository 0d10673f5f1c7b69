package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command {@code pool} as an operator uses it, also on a terminal. */
@Tag("slow")
class ListsIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String POOL = "ring-daemon pool cameras ";

  @TempDir Path folder;
  private Cluster cluster;
  private Programs programs;
  private DaemonProcess node;

  /** Waits for a leader, because a daemon that has stood still stops leading for a moment. */
  private String run(String line) throws Exception {
    return Requests.run(node, () -> programs.run(node, line));
  }

  /** The same without a shell. */
  private String pool(String options) throws Exception {
    return Requests.run(node, () -> Commands.run(node, "pool cameras " + options));
  }

  private String onTerminal(String reply, String line) throws Exception {
    return run("echo %s | SHELL=/bin/sh script -qec '%s' /dev/null".formatted(reply, line));
  }

  @Test
  void aListIsTriedExportedAndProtected() throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(folder);
        Programs started = new Programs(daemons, folder)) {
      cluster = daemons;
      programs = started;
      cluster.add("one", FreePorts.one(), List.of());
      cluster.settled(cluster.nodes, SOON);
      node = cluster.node("one");
      Files.writeString(folder.resolve("a.csv"), "name,port\ndoor,554\n=tür,555\nyard,556\n");
      assertThat(run(POOL + "--items=a.csv")).startsWith("0 ");

      assertThat(run("printf 'name,port\\ndoor,1\\ngate,2' | " + POOL + "--items=- --dry-run"))
          .startsWith("0 ")
          .contains("would have 2 items: 1 added, 2 removed, 1 changed", "added:   gate");
      assertThat(onTerminal("n", "echo gate | " + POOL + "--items=-"))
          .startsWith("1 ")
          .contains("Remove 3 of its 3 items?", "Nothing has changed");

      Files.writeString(folder.resolve("b.csv"), "an earlier export, which every user can read");
      String exported = run("LC_ALL=C " + POOL + "--export=b.csv");
      String condition = exported.replaceFirst("(?s).*(--if-match=\\w+).*", "$1");
      assertThat(Files.getPosixFilePermissions(folder.resolve("b.csv")))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      assertThat(pool("--items=" + folder.resolve("b.csv") + " " + condition))
          .contains("3 items: 0 added, 0 removed, 0 changed");
      assertThat(run("echo '{\"port\":\"1\"}' | " + POOL + "--add=gate --data=-"))
          .contains("1 added");
      assertThat(node.json("/api/v1/pools/cameras/items/gate").path("data").asString())
          .isEqualTo("{\"port\":\"1\"}");
      assertThat(pool("--items=" + folder.resolve("b.csv") + " " + condition))
          .startsWith("1 ")
          .contains("ETag");
      assertThat(pool("--restart=gate")).contains("1 restarted");

      assertThat(onTerminal("y", POOL + "--count=2"))
          .startsWith("0 ")
          .contains("has 2 items: 2 added, 4 removed", "leaves 2 items without any");
      assertThat(run("seq 0 99 | " + POOL + "--items=-")).startsWith("0 ").contains("98 added");
      for (String accident : List.of("seq 0 2", "seq 0 48", "seq 100 199")) {
        assertThat(run(accident + " | " + POOL + "--items=-"))
            .startsWith("1 ")
            .contains("of its 100 items", "--yes");
      }
      assertThat(run("seq 0 2 | " + POOL + "--items=- --dry-run"))
          .startsWith("0 ")
          .contains("97 removed", "needs --yes");
      assertThat(run("echo '<html>' | " + POOL + "--items=- --yes"))
          .startsWith("2 ")
          .contains("HTML");
      assertThat(run("true | " + POOL + "--items=- --yes")).startsWith("1 ").contains("--force");
      assertThat(run("seq 0 49 | " + POOL + "--items=-")).startsWith("0 ").contains("50 removed");
      assertThat(run("echo gate | " + POOL + "--items=- --yes"))
          .startsWith("0 ")
          .contains("50 removed");

      String odd = "printf 'door: %1$d\\nyard: %1$d' | ring-daemon pool %2$s --items=-";
      assertThat(run(odd.formatted(554, "cameras"))).startsWith("2 ").contains("--format=lines");
      assertThat(run(odd.formatted(554, "ports"))).startsWith("0 ").contains("2 added");
      assertThat(run(odd.formatted(555, "ports --yes")))
          .startsWith("0 ")
          .contains("2 added, 2 removed");

      assertThat(pool("--delete --dry-run"))
          .startsWith("0 ")
          .contains("would be deleted with its history and 1 item");
      assertThat(onTerminal("n", POOL + "--delete")).startsWith("1 ").contains("Delete it?");
      assertThat(node.json("/api/v1/pools/cameras").path("items")).hasSize(1);
      assertThat(onTerminal("y", POOL + "--delete")).startsWith("0 ").contains("is removed");
    }
  }
}
