package io.ringdaemon.daemon.local;

import io.ringdaemon.client.internal.SocketOwners;
import io.ringdaemon.client.internal.SocketOwners.Ends;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Finds the users at the other end of connections on this host. All questions that wait share one
 * look into the kernel's table, so many new connections delay each other only by two such looks.
 *
 * <p><b>Threading:</b> any thread; answers come on {@code thread}. <b>Bounds:</b> one question for
 * each open connection.
 */
public final class PeerUsers {
  private record Question(Ends ends, CompletableFuture<Optional<Long>> answer) {}

  private final Executor thread;
  private final Executor directoryThread;
  private List<Question> waiting = new ArrayList<>(); // guarded by this

  public PeerUsers(Executor thread, Executor directoryThread) {
    this.directoryThread = directoryThread;
    this.thread = thread;
  }

  /** The user's ID or {@link SocketOwners#NOT_ACCEPTED}; empty if the peer's end isn't open. */
  public synchronized CompletionStage<Optional<Long>> find(
      InetSocketAddress own, InetSocketAddress peer) {
    Question question = new Question(new Ends(own, peer), new CompletableFuture<>());
    if (waiting.isEmpty()) {
      thread.execute(this::answerAll);
    }
    waiting.add(question);
    return question.answer;
  }

  /** It may block. */
  public Executor thread() {
    return thread;
  }

  /** For questions to a directory such as LDAP, so that one that hangs delays no other user. */
  public Executor directoryThread() {
    return directoryThread;
  }

  private synchronized List<Question> takeWaiting() {
    List<Question> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }

  private void answerAll() {
    List<Question> questions = takeWaiting();
    Map<Ends, Long> users = SocketOwners.ofPeers(questions.stream().map(Question::ends).toList());
    questions.forEach(it -> it.answer.complete(Optional.ofNullable(users.get(it.ends))));
  }
}
