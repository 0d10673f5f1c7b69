package io.ringdaemon.client;

import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs an {@link ItemTask} in a unit test, without a daemon. The test grants and revokes items.
 *
 * <p><b>Threading:</b> one thread; each item's task has its own.
 */
public final class FakePool implements AutoCloseable {
  private static final Duration STOP_TIME = Duration.ofSeconds(10);

  private record Call(Item item, FutureTask<Item> result, Thread thread) {}

  private final ItemTask task;
  private final boolean interrupts;
  private final Map<String, Call> calls = new HashMap<>();
  private long epoch;

  public FakePool(ItemTask task) {
    this(task, false);
    FakeRules.announce(FakePool.class, "works on all items that it grants");
  }

  /** {@code interrupts}: whether a task is interrupted when its item is taken away. */
  FakePool(ItemTask task, boolean interrupts) {
    this.interrupts = interrupts;
    this.task = task;
  }

  /**
   * Starts the task for an item, with a higher epoch than before.
   *
   * @throws IllegalArgumentException no pool can have such an item
   */
  public Item grant(String name) {
    return grant(name, "");
  }

  /** The same for an item that has data. */
  public Item grant(String name, String data) {
    FakeRules.checkItem(name, data);
    if (calls.containsKey(name)) {
      throw new IllegalStateException(name + " is granted already: revoke it first");
    }
    Item item = new Item(name, ++epoch, data, LeaseTimes.DEFAULT::toMillis);
    FutureTask<Item> result =
        new FutureTask<>(() -> {
          try {
            task.run(item);
            return item;
          } catch (Exception failure) {
            if (item.wasStoppedBy(failure)) {
              return item;
            }
            throw failure;
          } finally {
            item.stop();
          }
        });
    Thread thread = new Thread(result, "ring-worker-item");
    calls.put(name, new Call(item, result, thread));
    thread.setDaemon(true);
    thread.start();
    return item;
  }

  /**
   * Takes an item away, and waits for its task.
   *
   * @throws ExecutionException with what the task has thrown
   * @throws TimeoutException the task hasn't returned within 10 s
   */
  public void revoke(String name)
      throws InterruptedException, ExecutionException, TimeoutException {
    Call call = calls.remove(name);
    if (call == null) {
      throw new IllegalStateException(name + " isn't granted");
    }
    stop(call);
    call.result.get(STOP_TIME.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Takes all items away, without waiting for their tasks. */
  @Override
  public void close() {
    calls.values().forEach(this::stop);
    calls.clear();
  }

  private void stop(Call call) {
    call.item.stop();
    if (interrupts) {
      call.thread.interrupt();
    }
  }
}
