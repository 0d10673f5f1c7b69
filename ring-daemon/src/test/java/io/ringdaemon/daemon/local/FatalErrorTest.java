package io.ringdaemon.daemon.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.ringdaemon.gossip.mesh.wire.IoLoop;
import io.ringdaemon.metrics.Metrics;
import java.io.File;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After which errors the process ends, and that it does, however it was started. */
@Tag("slow")
class FatalErrorTest {
  @Test
  void theLoopRunsOnAfterAnyOtherThrowable() {
    JvmLog.allow(new StackOverflowError());
    NettyLoop loop = new NettyLoop(Metrics.noop());
    try {
      loop.execute(() -> {
        throw new StackOverflowError();
      });
      loop.execute(() -> {
        throw new NoClassDefFoundError("a");
      });
      loop.execute(() -> {
        throw new OutOfMemoryError("Cannot reserve 9 bytes of direct buffer memory");
      });
      CompletableFuture<Boolean> next = new CompletableFuture<>();
      loop.execute(() -> next.complete(true));

      assertThat(next.orTimeout(1, TimeUnit.MINUTES).join()).isTrue();
    } finally {
      loop.stop();
    }
  }

  @Test
  void aWrappedErrorCounts() {
    assertThat(FatalError.isFatal(new CompletionException(new OutOfMemoryError("heap")))).isTrue();
    assertThat(FatalError.isFatal(new CompletionException(new IllegalStateException()))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"loop", "log"})
  void theProcessEndsWithCode3(String where) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-cp",
                classPath(
                    Failing.class,
                    NettyLoop.class,
                    Metrics.class,
                    IoLoop.class,
                    EventExecutor.class,
                    EventLoop.class,
                    ByteBuf.class),
                Failing.class.getName(),
                where)
            .redirectErrorStream(true)
            .start();
    try {
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor()).as(output).isEqualTo(FatalError.EXIT_CODE);
      assertThat(output).contains("exiting");
    } finally {
      process.destroyForcibly();
    }
  }

  private static String classPath(Class<?>... classes) {
    return Stream.of(classes)
        .map(type -> type.getProtectionDomain().getCodeSource().getLocation().getPath())
        .distinct()
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** A process in which memory runs out, as far as its code can tell. */
  static final class Failing {
    public static void main(String[] args) throws InterruptedException {
      OutOfMemoryError error = new OutOfMemoryError("Java heap space");
      if (args[0].equals("loop")) {
        new NettyLoop(Metrics.noop())
            .execute(() -> {
              throw error;
            });
      } else { // a library caught it
        LogSetup.start(LogLevel.INFO, LogFormat.TEXT);
        System.getLogger("io.netty").log(Level.WARNING, "a task raised an exception", error);
      }
      TimeUnit.SECONDS.sleep(60);
    }
  }
}
