package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.process.ProcessGroup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The clients in other languages pass the cases in ring-core's test resources, in client/. Python
 * runs as the single file here, and as the package in {@link PythonClientIT}.
 */
@Tag("slow")
@Timeout(300)
class ClientCasesIT {
  private static final Path TESTS = Programs.ROOT.resolve("ring-daemon/src/test/resources/clients");
  private static final String CASES =
      Programs.ROOT.resolve("ring-core/src/test/resources/client/kept-rings.txt").toString();
  private static final Path TOKENS = Path.of(CASES).resolveSibling("key-tokens.txt");

  @Test
  void pythonKeepsRings() throws Exception {
    assertThat(run("python3", TESTS.resolve("kept_rings.py").toString(), CASES)).contains("OK");
  }

  /** All of its tests but those that need daemons, which RoutingIT runs. */
  @Test
  void goPassesItsOwnTests() throws Exception {
    assertThat(run("go", "test", "-C", "clients/go", "-count=1", ".")).startsWith("ok");
  }

  @Test
  void goFindsTheModuleAtItsReleasedPath(@TempDir Path project) throws Exception {
    Files.writeString(
        project.resolve("go.mod"),
        """
        module example
        go 1.27
        require ring-daemon.local/ringdaemon v0.0.0
        replace ring-daemon.local/ringdaemon => "%s"
        """
            .formatted(Programs.ROOT.resolve("docs/clients/go")));

    assertThat(run("go", "build", "-C", project.toString(), "ring-daemon.local/ringdaemon"))
        .isEmpty();
  }

  @Test
  void pythonHashesKeys() throws Exception {
    String program =
        """
        import sys, ringdaemon
        for line in open(sys.argv[1], encoding="utf-8").read().splitlines()[1:]:
          rings = [ringdaemon.Ring({}, [], [], 1, False, name) for name in ("fnv1a", "mixed")]
          print("token", *(ring.token_of(line.split("=", 1)[1]) for ring in rings))
        """;

    assertThat(run("python3", "-c", program, TOKENS.toString())).isEqualTo(expectedTokens());
  }

  @Test
  void luaHashesKeysAndRefusesAnUnknownHash(@TempDir Path folder) throws Exception {
    Path program =
        Files.writeString(
            folder.resolve("tokens.lua"),
            """
            local client = dofile("ring-daemon/src/package/haproxy.lua")
            local older, mixed = client.read('{}'), client.read('{"keyHash":"mixed"}')
            for line in io.lines("%s") do
              local key = line:match("^[%%d ]+=(.*)")
              if key then print("token " .. older.token_of(key) .. " " .. mixed.token_of(key)) end
            end
            print(client.read('{"keyHash":"later"}'))
            """
                .formatted(TOKENS));
    Path config =
        Files.writeString(
            folder.resolve("haproxy.cfg"),
            "global\n lua-load %s\nfrontend unused\n bind %s\n"
                .formatted(program, folder.resolve("socket")));

    assertThat(run("haproxy", "-c", "-f", config.toString()))
        .contains(expectedTokens(), "nil\tThe ring has key_hash later");
  }

  private static String expectedTokens() throws IOException {
    return Files.readAllLines(TOKENS).stream()
        .skip(1)
        .map(line -> "token " + line.split("=", 2)[0] + "\n")
        .collect(Collectors.joining());
  }

  private static String run(String program, String... arguments) throws Exception {
    var found = ProcessGroup.find(program, System.getenv("PATH") + ":/usr/sbin:/usr/local/go/bin");
    assumeTrue(found.isPresent(), "needs " + program);
    List<String> command = new ArrayList<>(List.of(found.get().toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(Programs.ROOT.toFile()).redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "PYTHONPATH", "docs/clients/python",
                "PYTHONDONTWRITEBYTECODE", "1"));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
