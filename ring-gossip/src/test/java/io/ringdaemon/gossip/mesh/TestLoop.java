package io.ringdaemon.gossip.mesh;

import io.netty.channel.EventLoop;
import io.ringdaemon.gossip.mesh.wire.IoLoop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.InstantSource;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/** A loop on a thread of its own, for tests with real sockets. */
public final class TestLoop implements IoLoop, AutoCloseable {
  private final EventLoop executor = IoLoop.newThread("test-loop");

  /** A world with this loop and the real clock. */
  public World world(long seed) {
    return new World(InstantSource.system(), this, new SplittableRandom(seed));
  }

  @Override
  public EventLoop eventLoop() {
    return executor;
  }

  @Override
  public boolean inside() {
    return executor.inEventLoop();
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void execute(Runnable task) {
    executor.execute(guarded(task));
  }

  @Override
  public Timer after(Duration delay, Runnable task) {
    Future<?> waiting = executor.schedule(guarded(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    return () -> waiting.cancel(false);
  }

  @Override
  public void close() {
    var _ = executor.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  private static Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        LoggerFactory.getLogger(TestLoop.class).error("a task on the loop failed", e);
      }
    };
  }
}
