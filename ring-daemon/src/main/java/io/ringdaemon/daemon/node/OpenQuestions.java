package io.ringdaemon.daemon.node;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

/**
 * Asks peers, and waits for their answers. Its owner reads and writes the messages.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> a question is open until its time
 * limit.
 *
 * @param <K> what an answer repeats of its question
 * @param <A> an answer
 */
public final class OpenQuestions<K, A> {
  private record Question<A>(BiPredicate<NodeLife, A> takes, CompletableFuture<Boolean> end) {}

  private final Loop loop;
  private final Duration limit;
  private final Duration pause;
  private final Map<K, Question<A>> open = new HashMap<>();

  /** A question is sent again after each {@code pause}; only once if that equals {@code limit}. */
  public OpenQuestions(Loop loop, Duration limit, Duration pause) {
    this.loop = loop;
    this.limit = limit;
    this.pause = pause;
  }

  /**
   * Completes with true when {@code takes} says that an answer was the last one it needs, and with
   * false at the time limit.
   *
   * @param key of no other open question
   * @param send sends the question to those who still have to answer
   */
  public CompletableFuture<Boolean> ask(K key, Runnable send, BiPredicate<NodeLife, A> takes) {
    var question = new Question<>(takes, new CompletableFuture<Boolean>());
    open.put(key, question);
    repeat(key, question, send, loop.nanoTime() + limit.toNanos());
    return question.end;
  }

  private void repeat(K key, Question<A> question, Runnable send, long deadline) {
    long left = deadline - loop.nanoTime();
    if (left <= 0) {
      close(key, question, false);
    } else if (!question.end.isDone()) {
      loop.after(
          Duration.ofNanos(Math.min(left, pause.toNanos())),
          () -> repeat(key, question, send, deadline));
      send.run();
    }
  }

  /** Ignores an answer that is late, or that nobody has asked for. */
  public void onAnswer(K key, NodeLife from, A answer) {
    Question<A> question = open.get(key);
    if (question != null && question.takes.test(from, answer)) {
      close(key, question, true);
    }
  }

  private void close(K key, Question<A> question, boolean isAnswered) {
    open.remove(key, question);
    question.end.complete(isAnswered);
  }
}
