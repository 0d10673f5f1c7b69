package io.ringdaemon.gossip.mesh.wire;

import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs tasks and callbacks; their exceptions are logged and counted. Any thread. */
public final class TaskRunner {
  private static final Logger LOG = LoggerFactory.getLogger(TaskRunner.class);

  private final String node;
  private final NetworkServices network;
  private final MeshMetrics metrics;

  public TaskRunner(String node, NetworkServices network, MeshMetrics metrics) {
    this.node = node;
    this.network = network;
    this.metrics = metrics;
  }

  public void run(Runnable callback) {
    try {
      callback.run();
    } catch (RuntimeException e) {
      metrics.failures.increment();
      LOG.error("A callback has failed. node={}", node, e);
    }
  }

  /** Runs a task that may block, off the loop. */
  public void offLoop(Runnable task) {
    try {
      network.blocking().execute(() -> run(task));
    } catch (RejectedExecutionException e) {
      metrics.failures.increment();
      LOG.error("There are too many blocking tasks. node={}", node, e);
    }
  }
}
