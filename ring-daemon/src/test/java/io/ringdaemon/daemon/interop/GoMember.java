package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A member of one ring by dskit, the library of Mimir, Loki and Tempo: the program in
 * scripts/dev/interop/checker/member.
 */
final class GoMember extends Partner {
  /** {@code seed} is the gossip port of a member. */
  static GoMember gossiping(String id, Path folder, int seed, String... options)
      throws IOException {
    return start(id, folder, "-join=127.0.0.1:" + seed, options);
  }

  static GoMember inStore(String id, Path folder, StoreProcess store, String key)
      throws IOException {
    return start(
        id, folder, "-store=" + store.kind(), "-address=" + store.address(), "-ring=" + key);
  }

  private static GoMember start(String id, Path folder, String place, String... options)
      throws IOException {
    int port = DaemonProcess.freePort();
    List<String> command =
        new ArrayList<>(
            List.of(System.getProperty("member"), "-name=" + id, "-http=" + port, place));
    command.addAll(List.of(options));
    return new GoMember(id, folder, port, command);
  }

  private GoMember(String id, Path folder, int port, List<String> command) throws IOException {
    super(id, folder, port, command);
  }

  /** The last line that it printed: what it sees. */
  String printed() throws IOException {
    List<String> lines = Files.readAllLines(output);
    return lines.isEmpty() ? "" : lines.get(lines.size() - 1);
  }

  @Override
  String path(String ring) {
    return "/ring";
  }

  @Override
  JsonNode translated(JsonNode shard) {
    return shard;
  }
}
