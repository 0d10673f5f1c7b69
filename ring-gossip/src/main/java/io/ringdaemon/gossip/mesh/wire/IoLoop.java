package io.ringdaemon.gossip.mesh.wire;

import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import io.ringdaemon.time.Loop;

/** A loop whose thread also serves connections, so that their messages need no hand-over. */
public interface IoLoop extends Loop {
  /** The thread of this loop. */
  EventLoop eventLoop();

  /** A thread for such a loop. It alternates between reading connections and running tasks. */
  static SingleThreadIoEventLoop newThread(String name) {
    long taskMillis = 5; // by default, a queue of tasks delays connections and timers for 1 s
    return new SingleThreadIoEventLoop(
        null,
        new DefaultThreadFactory(name, true),
        NioIoHandler.newFactory(),
        Integer.MAX_VALUE,
        RejectedExecutionHandlers.reject(),
        taskMillis);
  }
}
