package io.ringdaemon.daemon.checks;

import io.ringdaemon.LoneMember;
import io.ringdaemon.daemon.config.CheckConfig;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the ring shows of real commands that check an application. */
class ChecksTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir Path folder;
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final World world = new World(Clock.systemUTC(), loop, new SplittableRandom(1));

  @AfterEach
  void stop() {
    loop.stop();
  }

  private CheckConfig exists(String name) {
    List<String> command = List.of("test", "-e", folder.resolve(name).toString());
    return new CheckConfig(name, "", "", command, Duration.ofMillis(100), LONG, 1, 1);
  }

  private RingMember start() {
    RingMember member = LoneMember.start(world, new InMemoryKvStore(world));
    new Checks(world, List.of(exists("disk"), exists("queue")), member, Metrics.noop()).start();
    return member;
  }

  private static void awaitFailing(RingMember member, String pattern) {
    Awaitility.await(pattern)
        .atMost(LONG)
        .until(() ->
            member
                .ring()
                .instance("self")
                .filter(own -> own.desc().origin().failingCheck().matches(pattern))
                .isPresent());
  }

  @Test
  void anInstanceRecoversWhenItsLastCheckPasses() throws IOException {
    RingMember member = CompletableFuture.supplyAsync(this::start, loop).join();
    awaitFailing(member, "disk: exit code 1.*; queue: exit code 1.*");

    Files.createFile(folder.resolve("disk"));
    awaitFailing(member, "queue: .*");
    Files.createFile(folder.resolve("queue"));
    awaitFailing(member, "");
  }
}
