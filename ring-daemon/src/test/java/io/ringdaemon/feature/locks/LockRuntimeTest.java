package io.ringdaemon.feature.locks;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LockRuntimeTest {
  @TempDir Path folder;

  private Daemon start(String name, List<String> seeds, String setting) {
    var anyPort = Optional.of("127.0.0.1:0");
    var data = Optional.of(folder.resolve(name).toString());
    var flags =
        new ShorthandFlags(Optional.of(name), anyPort, Optional.empty(), seeds, anyPort, data);
    var settings = List.of(setting, "rings.default.tokens_observe_period=0s");
    var sources = new ConfigSources(Optional.empty(), false, settings, flags);
    return Startup.start(sources.resolve(Map.of()), /* bootstrap= */ seeds.isEmpty());
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(condition);
  }

  private static void put(Site site, String key, String value) {
    await(() -> site.begin("PUT", "/v1/kv/" + key, Map.of(), value).join().status() == 200);
  }

  private boolean isSaved(String key) throws Exception {
    Path file = folder.resolve("one/default.locks");
    return Files.exists(file) && Files.readString(file, ISO_8859_1).contains(key);
  }

  @Test
  void changesAreSavedWhileTheDaemonRunsAndWhenItStops() throws Exception {
    Daemon daemon = start("one", List.of(), "locks.enabled=true");
    // Without a peer, a daemon waits two seconds longer before it leads.
    Daemon peer = start("peer", List.of(daemon.gossipAddress()), "rings.default.register=false");
    try {
      FakeService service = new FakeService();
      daemon.features().forEach(service::with);
      Site site = new Site(service);
      put(site, "first", "x");
      peer.leave().toCompletableFuture().join(); // with a peer, leaving outlasts the pause below
      put(site, "large", "x".repeat(500_000));
      await(() -> isSaved("large"));
      put(site, "last", "x"); // in the long pause that follows a large write
    } finally {
      List.of(daemon, peer).forEach(each -> each.leave().toCompletableFuture().join());
    }
    assertThat(isSaved("last")).isTrue();
  }
}
