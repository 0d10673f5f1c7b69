package io.ringdaemon.store.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends all of jetcd's calls to one member of etcd, and moves on when that member stops answering.
 * (By itself, jetcd uses the members in turn, and a member that hangs keeps its turn for 30 s.)
 *
 * <pre>
 *   SETTLED ──a request is slow, the connection broke, or 2 s of silence──▶ SEARCHING: probe the member
 *      ▲                                                                       │ it fails or is slow: probe all
 *      └──────── the first that answers is used; the same one if all fail ─────┘
 * </pre>
 *
 * <p>A probe is a linearizable read, so a member that is cut off from the others fails it too. New
 * requests wait during a search, so that no write is sent to a member that is in doubt.
 *
 * <p><b>Threading:</b> state is confined to a thread of its own; {@link #interceptCall}, {@link
 * #endpoint}, {@link #onMove} and {@link #close} from any thread. <b>Bounds:</b> one connection and
 * one probe for each member. A search ends within the timeout of a request.
 */
final class EtcdMembers implements ClientInterceptor {
  /** How long a request or a probe may take before the member is doubted. */
  static final Duration PATIENCE = Duration.ofMillis(250);

  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");

  /** A watch can't tell a member that hangs from a key that doesn't change. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(2);

  private static final Duration RECONNECT = Duration.ofSeconds(1);
  private static final RangeRequest PROBE =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("ring-daemon/leader/"))
          .setCountOnly(true)
          .build();

  /** A probe has no credentials. etcd checks them only after a majority has confirmed the read. */
  private static final Set<Status.Code> ANSWERS =
      Set.of(
          Status.Code.OK,
          Status.Code.INVALID_ARGUMENT,
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED);

  /** A member of etcd, and the connection to it. */
  static final class Member {
    private final String endpoint;
    private volatile ManagedChannel channel;
    private boolean probing;
    private long reconnectedAt = System.nanoTime();

    private Member(String endpoint, ManagedChannel channel) {
      this.endpoint = endpoint;
      this.channel = channel;
    }

    /** Starts a call with one request and one answer. */
    <Q, A> ClientCall<Q, A> send(
        MethodDescriptor<Q, A> method,
        CallOptions options,
        Metadata headers,
        Q request,
        ClientCall.Listener<A> listener) {
      if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
          && System.nanoTime() - reconnectedAt > RECONNECT.toNanos()) {
        reconnectedAt = System.nanoTime();
        channel.resetConnectBackoff(); // gRPC's own pauses grow to two minutes
      }
      ClientCall<Q, A> call = channel.newCall(method, options);
      call.start(listener, headers);
      call.request(2); // the second lets the end of the call through
      call.sendMessage(request);
      call.halfClose();
      return call;
    }
  }

  /** The members that have failed a probe of this search, and the requests that wait for it. */
  private static final class Search {
    private final Set<Member> failed = new HashSet<>();
    private final List<Consumer<Member>> waiting = new ArrayList<>();
  }

  private final Duration requestTimeout;
  private final List<Member> members = new ArrayList<>();
  private final Set<Runnable> moveListeners = ConcurrentHashMap.newKeySet();
  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1, EtcdClient.threads("etcd-members"), new ThreadPoolExecutor.DiscardPolicy());
  private volatile Member current;
  private @Nullable Search search;
  private long answeredAt;

  /** Whether a request was sent. Until then, no connection is opened. */
  private boolean used;

  EtcdMembers(EtcdConfig config) {
    this.requestTimeout = config.requestTimeout();
    for (String endpoint : Set.copyOf(config.endpoints())) {
      members.add(new Member(endpoint, EtcdClient.channel(config, endpoint)));
    }
    Collections.shuffle(members); // spreads many daemons over the members
    this.current = members.get(0);
    thread.setRemoveOnCancelPolicy(true);
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel unused) {
    return EtcdCall.isRequest(method)
        ? newRequest(method, options, requestTimeout)
        : current.channel.newCall(method, options);
  }

  <Q, A> ClientCall<Q, A> newRequest(
      MethodDescriptor<Q, A> method, CallOptions options, Duration timeout) {
    return new EtcdCall<>(this, method, withDeadline(options, timeout));
  }

  /**
   * Reads the certificates again, and replaces all connections. Requests on the old ones still end.
   * Any thread; blocks.
   */
  void reconnect(EtcdConfig config) {
    for (Member member : members) {
      ManagedChannel next = EtcdClient.channel(config, member.endpoint);
      var unused =
          after(
              Duration.ZERO,
              () -> {
                ManagedChannel old = member.channel;
                member.channel = next;
                old.shutdown();
              });
    }
    var unused = after(Duration.ZERO, () -> moveListeners.forEach(Runnable::run));
  }

  /** Answers arrive on this class's thread. */
  private CallOptions withDeadline(CallOptions options, Duration timeout) {
    return options.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS).withExecutor(thread);
  }

  /** {@code host:port} of the member in use. */
  String endpoint() {
    return current.endpoint;
  }

  /** Calls {@code listener} whenever another connection is chosen, until the result is run. */
  Runnable onMove(Runnable listener) {
    moveListeners.add(listener);
    return () -> moveListeners.remove(listener);
  }

  /** Runs a task on this class's thread. Any thread. */
  Future<?> after(Duration delay, Runnable task) {
    return thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Passes the member to use to {@code request}: now, or when the search has ended. */
  void choose(Consumer<Member> request) {
    if (!used) {
      used = true;
      answered();
      checkSilence();
    }
    if (current.channel.getState(false) != ConnectivityState.READY) {
      doubt();
    }
    if (search == null) {
      request.accept(current);
    } else {
      search.waiting.add(request);
    }
  }

  /** A request has succeeded. */
  void answered() {
    answeredAt = System.nanoTime();
  }

  private void checkSilence() {
    if (members.size() > 1) {
      if (System.nanoTime() - answeredAt >= MAX_SILENCE.toNanos()) {
        doubt();
      }
      long left = answeredAt + MAX_SILENCE.toNanos() - System.nanoTime();
      var unused = after(left > 0 ? Duration.ofNanos(left) : MAX_SILENCE, this::checkSilence);
    }
  }

  /** Checks that the member in use answers, and looks for another one if it doesn't. */
  void doubt() {
    if (search == null && members.size() > 1) {
      Search started = new Search();
      search = started;
      probe(current);
      var unused = after(PATIENCE, () -> probeAllDuring(started));
    }
  }

  /** Repeats, because members fail their probes while they elect a leader. */
  private void probeAllDuring(Search started) {
    if (search == started) {
      members.forEach(this::probe);
      var unused = after(PATIENCE, () -> probeAllDuring(started));
    }
  }

  private void probe(Member member) {
    if (member.probing) {
      return;
    }
    member.probing = true;
    member.send(
        KVGrpc.getRangeMethod(),
        withDeadline(CallOptions.DEFAULT, requestTimeout),
        new Metadata(),
        PROBE,
        new ClientCall.Listener<RangeResponse>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            member.probing = false;
            probed(member, ANSWERS.contains(status.getCode()));
          }
        });
  }

  private void probed(Member member, boolean hasAnswered) {
    Search now = search;
    if (now == null) {
      return;
    }
    if (hasAnswered) {
      answered();
      settle(now, member);
      return;
    }
    now.failed.add(member);
    if (now.failed.size() == members.size()) {
      settle(now, current); // the requests fail there, with the cause
    } else if (member == current) {
      members.stream().filter(other -> !now.failed.contains(other)).forEach(this::probe);
    }
  }

  private void settle(Search ended, Member member) {
    search = null;
    if (member != current) {
      LOG.log(Level.INFO, "etcd member from={0} to={1}", current.endpoint, member.endpoint);
      current = member;
      moveListeners.forEach(Runnable::run);
    }
    ended.waiting.forEach(request -> request.accept(member));
  }

  /** Fails all calls. The thread ends once it has reported that. */
  void close() {
    members.forEach(member -> member.channel.shutdownNow());
    var unused = after(RECONNECT, thread::shutdownNow);
  }
}
