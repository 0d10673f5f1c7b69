package io.ringdaemon;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The configuration of a daemon that runs in the test's JVM, on free ports. */
public final class LoopbackConfig {
  private LoopbackConfig() {}

  /** Its data directory is {@code name} in {@code folder}. */
  public static DaemonConfig of(Path folder, String name, String... settings) {
    return of(folder, name, 0, settings);
  }

  /** For a daemon whose address others must know before it starts. */
  public static DaemonConfig of(Path folder, String name, int gossipPort, String... settings) {
    List<String> all = new ArrayList<>(List.of(settings));
    all.add("rings.default.tokens_observe_period=0s");
    Optional<String> anyPort = Optional.of("127.0.0.1:0");
    Optional<String> bind = Optional.of("127.0.0.1:" + gossipPort);
    Optional<String> data = Optional.of(folder.resolve(name).toString());
    ShorthandFlags flags =
        new ShorthandFlags(Optional.of(name), bind, Optional.empty(), List.of(), anyPort, data);
    return new ConfigSources(Optional.empty(), false, all, flags).resolve(Map.of());
  }
}
