package io.ringdaemon.store.etcd.client;

import io.etcd.jetcd.api.AuthenticateRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.ClusterTrust.Header;
import io.ringdaemon.store.etcd.EtcdConfig;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends all of jetcd's calls to one member of etcd, and moves on when that member stops answering
 * or shows another history. (By itself, jetcd uses the members in turn, and a member that hangs
 * keeps its turn for 30 s.)
 *
 * <pre>
 *   SETTLED ──a request is slow or refused, the connection broke, or 2 s of silence──▶ SEARCHING: probe the member
 *      ▲                                                                                  │ it fails or is slow: probe all
 *      └──────── the first that answers as the store is used; the same one if all fail ───┘
 * </pre>
 *
 * <p>New requests wait during a search, so that no write is sent to a member that is in doubt. All
 * members are also probed regularly, so that {@link ClusterTrust} knows the history of each.
 *
 * <p>One address may stand for several members, as that of a balancer does. So a connection that
 * has brought no usable answer for some seconds is replaced.
 *
 * <p><b>Threading:</b> state is confined to a thread of its own; {@link #interceptCall}, {@link
 * #address}, {@link #onMove} and {@link #close} from any thread. <b>Bounds:</b> one connection and
 * one probe for each member. A search ends within the timeout of a request.
 */
final class EtcdMembers implements ClientInterceptor {
  /** How long a request or a probe may take before the member is doubted. */
  static final Duration PATIENCE = Duration.ofMillis(250);

  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");

  /** A watch can't tell a member that hangs from a key that doesn't change. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(2);

  /** After this time without a usable answer, a new connection may reach another member. */
  private static final Duration NEW_CONNECTION = Duration.ofSeconds(4);

  private static final Duration SURVEY = Duration.ofSeconds(10);
  private static final Duration TIME_TO_CLOSE = Duration.ofSeconds(1);

  /** Whether each member has answered its last probe of this search, and the requests that wait. */
  private static final class Search {
    private final long began = System.nanoTime();
    private final Map<EtcdMember, Boolean> answered = new HashMap<>();
    private final List<Consumer<EtcdMember>> waiting = new ArrayList<>();
    private boolean isFirst; // it began before the daemon had a history
  }

  private final Duration requestTimeout;
  private final ClusterTrust trust;
  private final EtcdEndpoints endpoints;
  private final Set<Runnable> moveListeners = ConcurrentHashMap.newKeySet();
  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1, EtcdClient.threads("etcd-members"), new ThreadPoolExecutor.DiscardPolicy());

  private volatile EtcdMember current;
  private @Nullable Search search;
  private AuthenticateRequest account;
  private long answeredAt;
  private long probedAt = System.nanoTime(); // when the member in use last passed a probe
  private long connectedAt; // when the connection in use was last chosen or replaced
  private boolean hasAnswerWithoutId; // as from a proxy; then no cluster is ever chosen

  /** Whether a request was sent. Until then, no connection is opened. */
  private boolean used;

  EtcdMembers(EtcdConfig config, ClusterTrust trust) {
    this.requestTimeout = config.requestTimeout();
    this.trust = trust;
    this.account =
        AuthenticateRequest.newBuilder()
            .setName(config.username())
            .setPassword(config.password())
            .build();
    this.endpoints = new EtcdEndpoints(config, this::execute, this::onLookup);
    this.current = endpoints.members().getFirst();
    thread.setRemoveOnCancelPolicy(true);
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel unused) {
    return EtcdCall.isRequest(method)
        ? newRequest(method, options, requestTimeout)
        : current.newStream(method, options);
  }

  <Q, A> ClientCall<Q, A> newRequest(
      MethodDescriptor<Q, A> method, CallOptions options, Duration timeout) {
    return new EtcdCall<>(this, method, withDeadline(options, timeout));
  }

  /** Reads the certificates again, and replaces all connections. Any thread; blocks. */
  void reconnect() {
    endpoints.reconnect();
    execute(this::restartWatches);
  }

  void restartWatches() {
    moveListeners.forEach(Runnable::run);
  }

  /** The request that logs in. Its name is empty if no user is configured. */
  AuthenticateRequest account() {
    return account;
  }

  void usePassword(String next) {
    account = account.toBuilder().setPassword(next).build();
  }

  /** Of the member in use: see {@link EtcdMember#mayHaveRestartedSince}. */
  boolean mayHaveRestartedSince(long nanoTime) {
    return current.mayHaveRestartedSince(nanoTime);
  }

  /** Whether the member in use has answered a probe, which has no token, since then. */
  boolean hasPassedProbeSince(long nanoTime) {
    return probedAt - nanoTime > 0;
  }

  /** Answers arrive on this class's thread. */
  private CallOptions withDeadline(CallOptions options, Duration timeout) {
    return options
        .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .withExecutor(this::execute);
  }

  /** Of the member in use. */
  EtcdAddress address() {
    return current.address();
  }

  /** Calls {@code listener} whenever another connection is chosen, until the result is run. */
  Runnable onMove(Runnable listener) {
    moveListeners.add(listener);
    return () -> moveListeners.remove(listener);
  }

  /** Runs a task on this class's thread. Any thread. */
  void execute(Runnable task) {
    var _ = after(Duration.ZERO, task);
  }

  /** Runs a task on this class's thread after a delay. Any thread. */
  Future<?> after(Duration delay, Runnable task) {
    Runnable guarded = TaskFailures.OFF_THE_LOOP.guarded("the client for etcd", task);
    return thread.schedule(guarded, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Passes the member to use to {@code request}: now, or when the search has ended. */
  void choose(Consumer<EtcdMember> request) {
    if (!used) {
      used = true;
      answeredAt = System.nanoTime();
      connectedAt = answeredAt;
      survey();
      checkSilence();
    }
    if (!current.isConnected()
        || !current.hasAnswered()
        || refusalOf(current).isPresent()
        || awaitsFirstChoice()) {
      doubt();
    }
    if (search == null) {
      request.accept(current);
    } else {
      search.waiting.add(request);
    }
  }

  /** An answer would be refused now, although its request has taken effect. */
  private boolean awaitsFirstChoice() {
    return trust.ids().own() == ClusterTrust.NONE && !hasAnswerWithoutId;
  }

  /** Why no request may be sent to a member; empty if one may. */
  Optional<String> refusalOf(EtcdMember member) {
    return trust.refusalOf(member.address().toString());
  }

  /** See {@link ClusterTrust#acceptedAt}. */
  long history() {
    return trust.acceptedAt();
  }

  /** See {@link ClusterTrust#revision}. */
  long revision() {
    return trust.revision();
  }

  /** Returns why the answer is refused; empty if it is believed. See {@link ClusterTrust}. */
  Optional<String> onAnswer(EtcdMember member, Header header, long knownBefore) {
    if (!endpoints.members().contains(member)) {
      return Optional.of("its name no longer stands for that address");
    }
    trust.onAnswer(member.address().toString(), header, knownBefore);
    member.onAnswer();
    hasAnswerWithoutId |= header.cluster() == ClusterTrust.NONE;
    chooseFirstCluster(false);
    Optional<String> refusal = refusalOf(member);
    if (refusal.isEmpty() && header.revision() > 0 && member == current) {
      answeredAt = System.nanoTime();
    }
    return refusal;
  }

  private void chooseFirstCluster(boolean allTried) {
    // A name that isn't resolved yet may stand for any number of members.
    boolean isCounted = endpoints.members().stream().noneMatch(endpoints::awaitsLookup);
    trust.chooseFirst(isCounted ? endpoints.members().size() : Integer.MAX_VALUE, allTried);
  }

  private boolean hasChoice() {
    return endpoints.members().size() > 1;
  }

  private void survey() {
    var _ = after(SURVEY, this::survey);
    endpoints.members().forEach(endpoints::lookUp);
    if (hasChoice()) {
      endpoints.members().forEach(this::probe);
    }
  }

  private void checkSilence() {
    long left = answeredAt + MAX_SILENCE.toNanos() - System.nanoTime();
    var _ = after(left > 0 ? Duration.ofNanos(left) : MAX_SILENCE, this::checkSilence);
    if (left > 0) {
      return;
    }
    long now = System.nanoTime();
    if (Math.min(now - answeredAt, now - connectedAt) >= NEW_CONNECTION.toNanos()) {
      connectedAt = now;
      endpoints.replaceConnection(current);
      restartWatches();
    }
    doubt();
    probe(current);
  }

  /** Checks that the member in use answers, and looks for another one if it doesn't. */
  void doubt() {
    if (!current.isConnected()) {
      endpoints.lookUp(current);
    }
    if (search == null
        && (hasChoice()
            || endpoints.awaitsLookup(current)
            || refusalOf(current).isPresent()
            || !current.hasAnswered())) {
      Search started = new Search();
      started.isFirst = awaitsFirstChoice();
      search = started;
      probe(current);
      var _ = after(PATIENCE, () -> probeAllDuring(started));
    }
  }

  /** Repeats, because members fail their probes while they elect a leader. */
  private void probeAllDuring(Search started) {
    if (search == started) {
      var _ = after(PATIENCE, () -> probeAllDuring(started));
      endpoints.members().forEach(this::probe);
      conclude();
    }
  }

  private void probe(EtcdMember member) {
    if (!endpoints.awaitsLookup(member)) {
      long knownBefore = trust.revision();
      member.probe(
          withDeadline(CallOptions.DEFAULT, requestTimeout),
          (local, result) -> checkLocalHeader(member, local, knownBefore, result),
          it -> onProbed(member, it, knownBefore));
    }
  }

  /**
   * A member applies only what is committed, so its own revision proves that the cluster has come
   * that far. A low one proves nothing: a balancer may have chosen a follower that lags. So only a
   * login, which is linearizable, can show that an address is behind.
   */
  private void checkLocalHeader(
      EtcdMember member, Header local, long knownBefore, Consumer<Header> result) {
    boolean hasId = local.cluster() != ClusterTrust.NONE;
    boolean looksBehind =
        local.cluster() == trust.ids().own()
            && local.revision() < Math.min(knownBefore, trust.revision());
    boolean isRefused = refusalOf(member).isPresent();
    Header proven = looksBehind ? new Header(local.cluster(), 0) : local;
    // A proxy gives no header. It gets no request while it is refused or no cluster is chosen.
    boolean needsLogin = hasId ? looksBehind && !isRefused : isRefused || awaitsFirstChoice();
    if (needsLogin && !account.getName().isEmpty()) {
      member.logIn(withDeadline(CallOptions.DEFAULT, requestTimeout), account, proven, result);
    } else {
      result.accept(proven);
    }
  }

  private void onProbed(EtcdMember member, Optional<Header> header, long knownBefore) {
    if (header.isEmpty()) {
      trust.onSilence(member.address().toString());
    } else if (member == current) {
      probedAt = System.nanoTime();
    }
    if (header.isEmpty() || onAnswer(member, header.get(), knownBefore).isPresent()) {
      endpoints.lookUp(member);
    }
    if (search != null) {
      search.answered.put(member, header.isPresent());
      conclude();
    }
    if (member == current) {
      probeTheRest();
    }
  }

  private void probeTheRest() {
    Search open = search;
    if (open != null) {
      endpoints.members().stream()
          .filter(other -> !open.answered.containsKey(other))
          .forEach(this::probe);
    }
  }

  /** A member stays in use although its name no longer lists it, until it fails. */
  private void onLookup(List<EtcdMember> unlisted) {
    if (unlisted.contains(current) && !current.isConnected()) {
      use(
          endpoints.members().stream()
              .filter(it -> !unlisted.contains(it))
              .findFirst()
              .orElseThrow());
    }
    for (EtcdMember member : unlisted) {
      if (member != current) {
        endpoints.remove(member);
        trust.onSilence(member.address().toString());
      }
    }
    probeTheRest();
  }

  /** Ends the search if a member answers as the store, or if none will. */
  private void conclude() {
    Search open = search;
    if (open == null) {
      return;
    }
    boolean allTried = open.answered.keySet().containsAll(endpoints.members());
    chooseFirstCluster(allTried);
    if (open.isFirst && !awaitsFirstChoice()) {
      // Only an answer to a request that follows the choice can show that a member is behind.
      open.isFirst = false;
      open.answered.clear();
      probe(current);
      return;
    }
    long age = System.nanoTime() - open.began;
    boolean mayMove = open.answered.containsKey(current) || age >= PATIENCE.toNanos();
    Optional<EtcdMember> found =
        Stream.concat(Stream.of(current), endpoints.members().stream().filter(any -> mayMove))
            .filter(it -> open.answered.getOrDefault(it, false) && refusalOf(it).isEmpty())
            .findFirst();
    if (found.isPresent() || (allTried && !trust.awaitsPeers()) || age > requestTimeout.toNanos()) {
      search = null;
      answeredAt = found.isPresent() ? System.nanoTime() : answeredAt;
      found.ifPresent(this::use); // otherwise the requests fail at the same member, with the cause
      open.waiting.forEach(request -> request.accept(current));
    }
  }

  private void use(EtcdMember member) {
    if (member != current) {
      if (!current.address().isName()) {
        LOG.log(
            Level.INFO,
            "This daemon uses another member of etcd. from={0} to={1}",
            current.address(),
            member.address());
      }
      current = member;
      connectedAt = System.nanoTime();
      restartWatches();
    }
  }

  /** Fails all calls. The thread ends once it has reported that. */
  void close() {
    endpoints.close();
    var _ = after(TIME_TO_CLOSE, thread::shutdownNow);
  }
}
