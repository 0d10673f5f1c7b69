package io.ringdaemon.command;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands for clients. The node that receives a command forwards it to the leader, which
 * executes commands in order. Pure: it takes events and the time, and returns directives. Changes
 * of a ring are such commands ({@code io.ringdaemon.change}).
 *
 * <pre>
 *   a client ─▶ this node ──Ask──▶ the leader ──Apply──▶ the instance's node    (the only writer of its entry)
 *                  ▲  ◀──Completed─     ◀───Applied──
 *                  └── no leader, or no answer for a second: this node executes it
 * </pre>
 *
 * <p>A command that {@linkplain Command#needsLeader needs a leader} is refused if there is none. If
 * the leader is silent, the command waits for its answer or for the next leader.
 *
 * <p>Only an instance's own node changes its entry, because its next heartbeat would overwrite
 * changes by others. If that node doesn't answer, the result is {@link Result.Outcome#UNANSWERED},
 * and nobody makes the change, not even later: the node accepts an {@code Apply} only with a
 * <i>permit</i> that it issued within the last second. So an {@code Apply} that was stuck in a
 * broken connection can't undo newer changes.
 *
 * <p><b>Order:</b> a change based on a version waits for all earlier changes and blocks all later
 * ones, so that nothing happens between its check and its effect. Other changes may overlap.
 *
 * <p><b>Guarantees:</b> a repeated id doesn't repeat the change while its result is known (60 s).
 * Requests don't loop: a node that isn't the leader never forwards an {@code Ask}, but names the
 * leader, and the requester follows at most {@value #MAX_REDIRECTS} times. After a leader has been
 * silent for a second, the request isn't answered as refused or stale. <b>Not guaranteed:</b> if a
 * leader executes a change and then stops answering, the requester may execute it again, if it
 * {@linkplain Command#isRepeatable is repeatable}. There is no order between the sides of a
 * partition.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Time:</b> elapsed nanoseconds, passed in.
 * <b>Bounds:</b> {@link #MAX_PENDING} requested changes and as many to execute; {@link
 * #MAX_RESULTS} results.
 */
public final class CommandProtocol<C extends Command, T> {
  static final Duration RETRY_INTERVAL = Duration.ofMillis(300);
  static final Duration LEADER_TIMEOUT = Duration.ofSeconds(1);
  static final Duration WRITER_TIMEOUT = Duration.ofSeconds(2);

  /** A permit issued in the first half of {@link #WRITER_TIMEOUT} has expired at its end. */
  static final Duration PERMIT_VALIDITY = WRITER_TIMEOUT.dividedBy(2);

  static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(4);
  static final Duration STORE_TIMEOUT = Duration.ofSeconds(10);

  /** Replaces both for a command that waits for a disk, as long as its leader answers. */
  static final Duration DISK_TIMEOUT = Duration.ofSeconds(30);

  static final int MAX_REDIRECTS = 3;
  static final int MAX_PENDING = 5_000;

  /** Messages repeated in one tick. Nodes that are slow under load must not get even more. */
  static final int MAX_RETRIES_PER_TICK = 100;

  static final int MAX_RESULTS = 10_000;

  /**
   * Only the leader remembers a result that takes more memory. There it shares that with the table.
   */
  private static final int MAX_COPIED_RESULT = 256 << 10;

  /** How often to call {@link #onTick} while {@link #busy}. */
  public static final Duration TICK = Duration.ofMillis(100);

  /** What this node currently knows about the cluster. */
  public interface ClusterView<C> {
    boolean selfLeads();

    /** The highest epoch known. */
    long epoch();

    /** The leader, if it is another node. */
    Optional<NodeLife> leader();

    /** The version of the value that the commands change. */
    String version();

    /**
     * The other node that must execute {@code command}, because only it writes the entry; empty if
     * any node can.
     */
    Optional<NodeLife> writer(C command);

    /** Whether that node is known to be dead, so that waiting for it is useless. */
    boolean writerIsDead(C command);
  }

  /** An action that the caller must execute. */
  public sealed interface Directive<C, T> {
    record Send<C, T>(NodeLife to, CommandMessage<C, T> message) implements Directive<C, T> {}

    /** Execute the command on this node, then call {@link #onExecuted}. */
    record Execute<C, T>(Request<C> request) implements Directive<C, T> {}

    /**
     * Execute, for the leader, a command that only this node can execute, then call {@link
     * #onAppliedForLeader}.
     */
    record ApplyForLeader<C, T>(Request<C> request) implements Directive<C, T> {}

    /** Merge the result of another node, then call {@link #onExecuted}. */
    record MergeResult<C, T>(Request<C> request, Result<T> result) implements Directive<C, T> {}

    /** Merge the leader's result, then answer the client. */
    record MergeAndAnswer<C, T>(Request<C> request, Result<T> result) implements Directive<C, T> {}

    /** Answer the client. The result is already merged. */
    record Answer<C, T>(String id, Result<T> result) implements Directive<C, T> {}

    /** No node answered in time. The command may or may not have been executed. */
    record Timeout<C, T>(String id) implements Directive<C, T> {}
  }

  /** A command that a client sent to this node. */
  private static final class ClientRequest<C> {
    private final Request<C> request;
    private final long startedAt;
    private Optional<NodeLife> leader = Optional.empty();
    private long lastResponse;
    private long lastSent;
    private int redirects;
    private long pause = RETRY_INTERVAL.toNanos(); // until it is sent again
    private @Nullable Backoff
        repeats; // once it is resent: an answer may then be to an earlier message than the last
    private boolean outcomeUnknown; // a leader received it and stopped answering

    private ClientRequest(Request<C> request, long now) {
      this.request = request;
      this.startedAt = now;
    }

    private void onResent(long now) {
      if (repeats == null) { // the id is random
        repeats =
            new Backoff(
                new SplittableRandom(request.id().hashCode()),
                RETRY_INTERVAL.multipliedBy(2),
                CLIENT_TIMEOUT.dividedBy(2));
      }
      lastSent = now;
      pause = repeats.next().toNanos();
    }

    /** Whether the result says "not executed", although an earlier leader may have executed it. */
    private boolean doubts(Result<?> result) {
      return outcomeUnknown
          && (result.outcome() == Result.Outcome.REFUSED
              || result.outcome() == Result.Outcome.STALE);
    }
  }

  /** A command that this node executes, or has queued. */
  private static final class Task<C> {
    private final Request<C> request;
    private final Set<NodeLife> requesters = new LinkedHashSet<>();
    private boolean running;
    private Optional<NodeLife> writer = Optional.empty();
    private long applySent;
    private long permit;
    private long startedAt;

    private Task(Request<C> request) {
      this.request = request;
    }

    private boolean exclusive() {
      return !request.baseVersions().isEmpty();
    }
  }

  private final Map<String, ClientRequest<C>> clientRequests = new LinkedHashMap<>();
  private final Map<String, Task<C>> tasks = new HashMap<>();
  private final Deque<Task<C>> queue = new ArrayDeque<>();
  private final Map<String, NodeLife> applying = new HashMap<>();

  /** The last permit of each node; only while there is work. */
  private final Map<NodeLife, Long> permits = new HashMap<>();

  /** The leader that last answered any request, and when. */
  private Optional<NodeLife> respondingLeader = Optional.empty();

  private long lastLeaderResponse;
  private int retriesLeft; // in this tick
  private final RecentResults<C, T> results;
  private int running;
  private boolean exclusive;

  /** {@code memory} returns the approximate memory that an effect takes. */
  public CommandProtocol(ToLongFunction<T> memory) {
    this.results = new RecentResults<>(MAX_RESULTS, memory);
  }

  /** Whether commands are in progress, so that {@link #onTick} must be called. */
  public boolean busy() {
    return !clientRequests.isEmpty() || !tasks.isEmpty();
  }

  /**
   * A client sent a command. {@link Directive.Answer} or {@link Directive.MergeAndAnswer} follows,
   * or within 4 s {@link Directive.Timeout} if the outcome is unknown.
   */
  public List<Directive<C, T>> submit(Request<C> request, long now, ClusterView<C> view) {
    List<Directive<C, T>> todo = new ArrayList<>();
    Optional<Result<T>> known = results.find(request.id(), request.command(), now);
    if (known.isPresent()) {
      todo.add(new Directive.Answer<>(request.id(), known.get()));
    } else if (clientRequests.size() >= MAX_PENDING) {
      todo.add(
          new Directive.Answer<>(
              request.id(),
              Result.refused(view.version(), "too many changes are under way; try again")));
    } else if (!clientRequests.containsKey(request.id())) {
      ClientRequest<C> pending = new ClientRequest<>(request, now);
      clientRequests.put(request.id(), pending);
      if (view.selfLeads() || view.leader().isEmpty()) {
        executeLocally(pending, now, view, todo);
      } else {
        sendToLeader(view.leader().get(), pending, now, view, todo);
      }
    }
    return todo;
  }

  private void sendToLeader(
      NodeLife leader,
      ClientRequest<C> pending,
      long now,
      ClusterView<C> view,
      List<Directive<C, T>> todo) {
    pending.leader = Optional.of(leader);
    pending.lastResponse = now;
    pending.lastSent = now;
    todo.add(
        new Directive.Send<>(
            leader, new CommandMessage.Ask<>(pending.request.withEpoch(view.epoch()))));
  }

  private void executeLocally(
      ClientRequest<C> pending, long now, ClusterView<C> view, List<Directive<C, T>> todo) {
    pending.leader = Optional.empty();
    if (view.selfLeads() || !pending.request.command().needsLeader()) {
      enqueue(pending.request, Optional.empty(), now, view, todo);
    } else {
      refuse(pending.request.id(), view, todo);
    }
  }

  /** If a leader may have executed the command, {@link Directive.Timeout} follows instead. */
  private void refuse(String id, ClusterView<C> view, List<Directive<C, T>> todo) {
    ClientRequest<C> pending = clientRequests.get(id);
    if (pending != null && !pending.outcomeUnknown) {
      clientRequests.remove(id);
      todo.add(new Directive.Answer<>(id, Result.noLeader(view.version())));
    }
  }

  private void enqueue(
      Request<C> request,
      Optional<NodeLife> requester,
      long now,
      ClusterView<C> view,
      List<Directive<C, T>> todo) {
    Task<C> task = tasks.get(request.id());
    if (task == null) {
      task = new Task<>(request);
      tasks.put(request.id(), task);
      queue.add(task);
    }
    requester.ifPresent(task.requesters::add);
    startNext(now, view, todo);
  }

  private void startNext(long now, ClusterView<C> view, List<Directive<C, T>> todo) {
    while (!queue.isEmpty() && !exclusive && (running == 0 || !queue.peek().exclusive())) {
      Task<C> task = queue.poll();
      String id = task.request.id();
      boolean allowed = clientRequests.containsKey(id) && !task.request.command().needsLeader();
      if (!allowed && !view.selfLeads()) {
        tasks.remove(id);
        refuse(id, view, todo);
        task.requesters.forEach(
            node -> todo.add(new Directive.Send<>(node, notLeading(task.request, node, view))));
      } else if (!task.request.matches(view.version())) {
        complete(task, Result.stale(view.version()), now, todo);
      } else if (view.writerIsDead(task.request.command())) {
        String node = view.writer(task.request.command()).map(NodeLife::name).orElse("");
        complete(task, Result.unanswered(view.version(), node), now, todo);
      } else {
        start(task, now, view, todo);
      }
    }
  }

  private void start(Task<C> task, long now, ClusterView<C> view, List<Directive<C, T>> todo) {
    running++;
    exclusive = task.exclusive();
    task.running = true;
    task.writer = view.writer(task.request.command());
    task.startedAt = now;
    if (task.writer.isPresent()) {
      task.permit = permits.getOrDefault(task.writer.get(), 0L);
      apply(task, now, todo);
    } else {
      todo.add(new Directive.Execute<>(task.request));
    }
  }

  private void apply(Task<C> task, long now, List<Directive<C, T>> todo) {
    task.applySent = now;
    todo.add(
        new Directive.Send<>(
            task.writer.orElseThrow(), new CommandMessage.Apply<>(task.request, task.permit)));
  }

  private CommandMessage<C, T> notLeading(
      Request<C> request, NodeLife requester, ClusterView<C> view) {
    return new CommandMessage.NotLeading<>(
        request.id(), view.leader().filter(node -> !node.equals(requester)), view.epoch());
  }

  /** A command was executed or refused. */
  public List<Directive<C, T>> onExecuted(
      String id, Result<T> result, long now, ClusterView<C> view) {
    List<Directive<C, T>> todo = new ArrayList<>();
    Task<C> task = tasks.get(id);
    if (task != null && task.running) {
      running--;
      exclusive = false;
      complete(task, result, now, todo);
      startNext(now, view, todo);
    }
    return todo;
  }

  private void complete(Task<C> task, Result<T> result, long now, List<Directive<C, T>> todo) {
    String id = task.request.id();
    tasks.remove(id);
    if (tasks.isEmpty()) {
      permits.clear();
    }
    task.requesters.forEach(
        node -> todo.add(new Directive.Send<>(node, new CommandMessage.Completed<>(id, result))));
    ClientRequest<C> pending = clientRequests.remove(id);
    if (pending != null && pending.doubts(result)) {
      todo.add(new Directive.Timeout<>(id));
      return;
    }
    results.add(id, task.request.command(), result, now);
    if (pending != null) {
      todo.add(new Directive.Answer<>(id, result));
    }
  }

  /** A change of this node's own instance was executed or refused. */
  public List<Directive<C, T>> onAppliedForLeader(Request<C> request, Result<T> result, long now) {
    NodeLife leader = applying.remove(request.id());
    results.add(applied(request.id()), request.command(), result, now);
    return leader == null
        ? List.of()
        : List.of(new Directive.Send<>(leader, new CommandMessage.Applied<>(request.id(), result)));
  }

  /**
   * The key of an applied change. These results are stored together with those of requested
   * changes.
   */
  private static String applied(String id) {
    return "applied " + id;
  }

  /** A message arrived. */
  public List<Directive<C, T>> onMessage(
      NodeLife from, CommandMessage<C, T> message, long now, ClusterView<C> view) {
    List<Directive<C, T>> todo = new ArrayList<>();
    switch (message) {
      case CommandMessage.Ask<C, T> ask -> onAsk(from, ask.request(), now, view, todo);
      case CommandMessage.Apply<C, T> apply -> onApply(from, apply, now, view, todo);
      case CommandMessage.Permit<C, T> permit -> {
        Task<C> task = tasks.get(permit.id());
        if (task != null
            && task.writer.equals(Optional.of(from))
            && now - task.startedAt < PERMIT_VALIDITY.toNanos()) {
          task.permit = permit.permit();
          permits.put(from, task.permit);
          apply(task, now, todo);
        }
      }
      case CommandMessage.Accepted<C, T> accepted ->
          pendingAt(from, accepted.id()).ifPresent(pending -> onResponse(pending, now));
      case CommandMessage.Completed<C, T> completed ->
          pendingAt(from, completed.id())
              .ifPresent(pending -> todo.add(onCompleted(pending, completed.result(), now)));
      case CommandMessage.Applied<C, T> applied -> {
        Task<C> task = tasks.get(applied.id());
        if (task != null && task.writer.equals(Optional.of(from))) {
          task.writer = Optional.empty();
          todo.add(new Directive.MergeResult<>(task.request, applied.result()));
        }
      }
      case CommandMessage.NotLeading<C, T> notLeading ->
          pendingAt(from, notLeading.id())
              .ifPresent(pending -> onNotLeading(pending, from, notLeading, now, view, todo));
    }
    return todo;
  }

  private Optional<ClientRequest<C>> pendingAt(NodeLife from, String id) {
    return Optional.ofNullable(clientRequests.get(id))
        .filter(pending -> pending.leader.equals(Optional.of(from)));
  }

  private Directive<C, T> onCompleted(ClientRequest<C> pending, Result<T> result, long now) {
    String id = pending.request.id();
    onResponse(pending, now);
    clientRequests.remove(id);
    if (pending.doubts(result)) {
      return new Directive.Timeout<>(id);
    }
    if (results.size(result) <= MAX_COPIED_RESULT) {
      results.add(id, pending.request.command(), result, now);
    }
    return new Directive.MergeAndAnswer<>(pending.request, result);
  }

  private void onResponse(ClientRequest<C> pending, long now) {
    pending.lastResponse = now;
    respondingLeader = pending.leader;
    lastLeaderResponse = now;
  }

  private void onAsk(
      NodeLife from,
      Request<C> request,
      long now,
      ClusterView<C> view,
      List<Directive<C, T>> todo) {
    String id = request.id();
    Optional<Result<T>> known = results.find(id, request.command(), now);
    if (known.isPresent()) {
      todo.add(new Directive.Send<>(from, new CommandMessage.Completed<>(id, known.get())));
    } else if (tasks.containsKey(id)) {
      tasks.get(id).requesters.add(from);
      todo.add(new Directive.Send<>(from, new CommandMessage.Accepted<>(id)));
    } else if (!view.selfLeads() || request.epoch() > view.epoch()) {
      todo.add(new Directive.Send<>(from, notLeading(request, from, view)));
    } else if (tasks.size() >= MAX_PENDING) {
      Result<T> busy = Result.refused(view.version(), "the leader has too much to do; try again");
      if (!request.command().isRepeatable()) {
        results.add(id, request.command(), busy, now); // it may have been sent again already
      }
      todo.add(new Directive.Send<>(from, new CommandMessage.Completed<>(id, busy)));
    } else {
      enqueue(request, Optional.of(from), now, view, todo);
    }
  }

  private void onApply(
      NodeLife from,
      CommandMessage.Apply<C, T> apply,
      long now,
      ClusterView<C> view,
      List<Directive<C, T>> todo) {
    Request<C> request = apply.request();
    String id = request.id();
    Optional<Result<T>> known = results.find(applied(id), request.command(), now);
    if (known.isPresent()) {
      todo.add(new Directive.Send<>(from, new CommandMessage.Applied<>(id, known.get())));
    } else if (applying.containsKey(id)) {
      applying.put(id, from);
    } else if (apply.permit() == 0
        || now - apply.permit() < 0
        || now - apply.permit() >= PERMIT_VALIDITY.toNanos()) {
      todo.add(new Directive.Send<>(from, new CommandMessage.Permit<>(id, now)));
    } else if (applying.size() >= MAX_PENDING) {
      Result<T> busy = Result.refused(view.version(), "the instance's node has too much to do");
      todo.add(new Directive.Send<>(from, new CommandMessage.Applied<>(id, busy)));
    } else {
      applying.put(id, from);
      todo.add(new Directive.ApplyForLeader<>(request));
    }
  }

  private void onNotLeading(
      ClientRequest<C> pending,
      NodeLife from,
      CommandMessage.NotLeading<C, T> notLeading,
      long now,
      ClusterView<C> view,
      List<Directive<C, T>> todo) {
    Optional<NodeLife> next =
        notLeading
            .leader()
            .or(view::leader)
            .filter(node -> !node.equals(from) && !view.selfLeads());
    if (pending.repeats != null && !pending.request.command().isRepeatable()) {
      timeOut(pending, todo); // that node may lead when the next message arrives
    } else if (next.isPresent() && pending.redirects++ < MAX_REDIRECTS) {
      sendToLeader(next.get(), pending, now, view, todo);
    } else {
      executeLocally(pending, now, view, todo);
    }
  }

  /** Must be called every {@link #TICK} while {@link #busy}. */
  public List<Directive<C, T>> onTick(long now, ClusterView<C> view) {
    List<Directive<C, T>> todo = new ArrayList<>();
    retriesLeft = MAX_RETRIES_PER_TICK;
    Set<NodeLife> asked = new HashSet<>();
    for (ClientRequest<C> pending : List.copyOf(clientRequests.values())) {
      if (pending.leader.isPresent()) {
        // The oldest request to a leader never backs off, because its answers show that the leader
        // lives.
        long pause = asked.add(pending.leader.get()) ? RETRY_INTERVAL.toNanos() : pending.pause;
        checkLeader(pending, pause, now, view, todo);
      }
    }
    for (ClientRequest<C> pending : List.copyOf(clientRequests.values())) {
      if (now - pending.startedAt >= timeout(pending, now).toNanos()) {
        timeOut(pending, todo);
      }
    }
    for (Task<C> task : List.copyOf(tasks.values())) {
      if (task.writer.isPresent()) {
        if (now - task.startedAt >= WRITER_TIMEOUT.toNanos()) {
          Result<T> unanswered = Result.unanswered(view.version(), task.writer.get().name());
          todo.addAll(onExecuted(task.request.id(), unanswered, now, view));
        } else if (now - task.applySent >= RETRY_INTERVAL.toNanos() && retriesLeft-- > 0) {
          apply(task, now, todo);
        }
      } else if (task.running && now - task.startedAt >= timeout(task).toNanos()) {
        Result<T> stuck = Result.storeUnanswered(view.version());
        todo.addAll(onExecuted(task.request.id(), stuck, now, view));
      }
    }
    return todo;
  }

  private Duration timeout(Task<C> task) {
    return task.request.command().waitsForDisk() ? DISK_TIMEOUT : STORE_TIMEOUT;
  }

  private Duration timeout(ClientRequest<C> pending, long now) {
    boolean isWorkedOn =
        pending.leader.isEmpty()
            ? tasks.containsKey(pending.request.id())
            : leaderAnswers(pending, now);
    return isWorkedOn && pending.request.command().waitsForDisk() ? DISK_TIMEOUT : CLIENT_TIMEOUT;
  }

  private boolean leaderAnswers(ClientRequest<C> pending, long now) {
    return respondingLeader.equals(pending.leader)
        && now - lastLeaderResponse < LEADER_TIMEOUT.toNanos();
  }

  private void timeOut(ClientRequest<C> pending, List<Directive<C, T>> todo) {
    clientRequests.remove(pending.request.id());
    todo.add(new Directive.Timeout<>(pending.request.id()));
  }

  private void checkLeader(
      ClientRequest<C> pending,
      long pause,
      long now,
      ClusterView<C> view,
      List<Directive<C, T>> todo) {
    boolean silent =
        !leaderAnswers(pending, now) && now - pending.lastResponse >= LEADER_TIMEOUT.toNanos();
    pending.outcomeUnknown |= silent;
    Optional<NodeLife> other =
        view.leader().filter(node -> !pending.leader.equals(Optional.of(node)));
    boolean executesHere = view.selfLeads() || !pending.request.command().needsLeader();
    if (silent
        && (other.isPresent() || executesHere)
        && !pending.request.command().isRepeatable()) {
      timeOut(pending, todo);
    } else if (silent && other.isPresent() && pending.redirects++ < MAX_REDIRECTS) {
      sendToLeader(other.get(), pending, now, view, todo);
    } else if (silent && executesHere) {
      executeLocally(pending, now, view, todo);
    } else if (now - pending.lastSent >= pause && retriesLeft-- > 0) {
      pending.onResent(now);
      todo.add(
          new Directive.Send<>(
              pending.leader.orElseThrow(),
              new CommandMessage.Ask<>(pending.request.withEpoch(view.epoch()))));
    }
  }

  /** Drops the results that are too old. Returns whether others are left. */
  boolean expireResults(long now) {
    results.expire(now);
    return !results.isEmpty();
  }

  /** How many results were dropped early because there were too many. */
  public long forgottenResults() {
    return results.evicted();
  }
}
