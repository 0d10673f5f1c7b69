package io.ringdaemon.feature.locks;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class LockRuntimeTest {
  @TempDir Path folder;

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(condition);
  }

  private static void put(Site site, String key, String value) {
    await(() -> site.begin("PUT", "/v1/kv/" + key, Map.of(), value).join().status() == 200);
  }

  private boolean isSaved(String key, String name) throws Exception {
    Path file = folder.resolve("one").resolve(name);
    return Files.exists(file) && Files.readString(file, ISO_8859_1).contains(key);
  }

  @Test
  void changesAreSavedWhileTheDaemonRunsAndWhenItStops() throws Exception {
    Daemon daemon = Startup.start(LoopbackConfig.of(folder, "one", "locks.enabled=true"), true);
    // Without a peer, a daemon waits two seconds longer before it leads.
    String join = "memberlist.join_members=['" + daemon.gossipAddress() + "']";
    Daemon peer =
        Startup.start(
            LoopbackConfig.of(folder, "peer", join, "rings.default.register=false"), false);
    try {
      FakeService service = new FakeService();
      daemon.features().forEach(service::with);
      Site site = new Site(service);
      put(site, "first", "x");
      peer.leave().toCompletableFuture().join(); // with a peer, leaving outlasts the pause below
      put(site, "large", "x".repeat(500_000));
      await(() -> isSaved("large", "default.locks") || isSaved("large", "default.locks.log"));
      put(site, "last", "x"); // in the long pause that follows a large write
    } finally {
      List.of(daemon, peer).forEach(each -> each.leave().toCompletableFuture().join());
    }
    assertThat(isSaved("last", "default.locks")).isTrue();
  }
}
