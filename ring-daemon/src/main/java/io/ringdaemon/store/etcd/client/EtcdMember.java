package io.ringdaemon.store.etcd.client;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.ClusterTrust.Header;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one member of etcd.
 *
 * <p><b>Threading:</b> confined to the thread of {@link EtcdMembers}, except {@link #newStream} and
 * {@link #address}. <b>Bounds:</b> one probe at a time.
 */
final class EtcdMember {
  private static final Duration RECONNECT = Duration.ofSeconds(1);

  /** Between the logins of probes, because etcd needs long to check a password. */
  private static final Duration LOGIN_PAUSE = Duration.ofSeconds(5);

  private static final Header NO_HEADER = new Header(ClusterTrust.NONE, 0);
  private static final ByteString PROBED_KEY = ByteString.copyFromUtf8("ring-daemon/leader/");

  /** A probe has no credentials. etcd checks them only after a majority has confirmed the read. */
  private static final Set<Status.Code> REFUSALS =
      Set.of(
          Status.Code.INVALID_ARGUMENT, Status.Code.PERMISSION_DENIED, Status.Code.UNAUTHENTICATED);

  private final EtcdAddress address;
  private volatile ManagedChannel channel;
  private boolean probing;
  private volatile boolean hasAnswered;
  private long reconnectedAt = System.nanoTime();
  private long nextLoginAt = System.nanoTime();
  private volatile long brokenAt = System.nanoTime();

  EtcdMember(EtcdAddress address, ManagedChannel channel) {
    this.address = address;
    this.channel = channel;
  }

  EtcdAddress address() {
    return address;
  }

  void onAnswer() {
    if (!hasAnswered) {
      hasAnswered = true;
      ManagedChannel answering = channel;
      answering.notifyWhenStateChanged(ConnectivityState.READY, () -> onDisconnected(answering));
    }
  }

  /** Any thread. */
  private void onDisconnected(ManagedChannel lost) {
    if (lost.equals(channel)) {
      brokenAt = System.nanoTime();
      hasAnswered = false;
    }
  }

  /** Whether a connection has broken since then, or this address wasn't known yet. */
  boolean mayHaveRestartedSince(long nanoTime) {
    return brokenAt - nanoTime > 0;
  }

  /**
   * On this connection. Until then its history is unknown, and a write could change another one.
   */
  boolean hasAnswered() {
    return hasAnswered;
  }

  boolean isConnected() {
    return channel.getState(false) == ConnectivityState.READY;
  }

  <Q, A> ClientCall<Q, A> newStream(MethodDescriptor<Q, A> method, CallOptions options) {
    return channel.newCall(method, options);
  }

  /**
   * Starts a call with one request and one answer. The caller ends a stream after the answer,
   * because etcd's grpc-proxy cancels a stream that is closed earlier.
   */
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
    if (method.getType() == MethodDescriptor.MethodType.UNARY) {
      call.halfClose();
    }
    return call;
  }

  /**
   * Sends a linearizable read, which a member that is cut off from the others fails too. Does
   * nothing while another probe is under way.
   *
   * @param check gets a header that isn't linearizable, and passes on the one to report
   * @param result gets the header of the answer; empty if it has failed
   */
  void probe(
      CallOptions options,
      BiConsumer<Header, Consumer<Header>> check,
      Consumer<Optional<Header>> result) {
    if (probing) {
      return;
    }
    probing = true;
    ManagedChannel probed = channel;
    Consumer<Optional<Header>> done =
        header -> {
          if (probed.equals(channel)) {
            probing = false;
            result.accept(header);
          }
        };
    send(
        KVGrpc.getRangeMethod(),
        options,
        new Metadata(),
        RangeRequest.newBuilder().setKey(PROBED_KEY).setCountOnly(true).build(),
        new ClientCall.Listener<RangeResponse>() {
          private Header header = NO_HEADER;

          @Override
          public void onMessage(RangeResponse answer) {
            header = linearizable(answer.getHeader());
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (isRefusal(status)) {
              Consumer<Header> checked = it -> done.accept(Optional.of(it));
              new Identification(local -> check.accept(local, checked)).start(options);
            } else {
              done.accept(status.isOk() ? Optional.of(header) : Optional.empty());
            }
          }
        });
  }

  /** etcd's grpc-proxy passes on the words of an error, but not its code. */
  private static boolean isRefusal(Status status) {
    return REFUSALS.contains(status.getCode())
        || EtcdLogin.says(status, EtcdLogin.NO_USER)
        || EtcdLogin.says(status, "permission denied");
  }

  static Header linearizable(ResponseHeader header) {
    return new Header(header.getClusterId(), header.getRevision());
  }

  /**
   * Logs in only for the header of the answer, which is linearizable. Reports {@code otherwise} if
   * that fails, or if the last such login was a short while ago.
   */
  void logIn(
      CallOptions options, AuthenticateRequest account, Header otherwise, Consumer<Header> result) {
    if (System.nanoTime() - nextLoginAt < 0) {
      result.accept(otherwise);
      return;
    }
    nextLoginAt = System.nanoTime() + LOGIN_PAUSE.toNanos();
    send(
        AuthGrpc.getAuthenticateMethod(),
        options,
        new Metadata(),
        account,
        new ClientCall.Listener<AuthenticateResponse>() {
          private Header header = otherwise;

          @Override
          public void onMessage(AuthenticateResponse answer) {
            header = linearizable(answer.getHeader());
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            result.accept(header);
          }
        });
  }

  /**
   * A refused read has no header, but etcd refuses a watch with a message that has one. It has the
   * revision that one member has applied. From etcd's grpc-proxy, that header is empty.
   */
  private final class Identification extends ClientCall.Listener<WatchResponse> {
    private final Consumer<Header> result;
    private @Nullable ClientCall<WatchRequest, WatchResponse> call;
    private Header header = NO_HEADER;

    private Identification(Consumer<Header> result) {
      this.result = result;
    }

    private void start(CallOptions options) {
      var watch = WatchCreateRequest.newBuilder().setKey(PROBED_KEY);
      var request = WatchRequest.newBuilder().setCreateRequest(watch).build();
      call = send(WatchGrpc.getWatchMethod(), options, new Metadata(), request, this);
    }

    @Override
    public void onMessage(WatchResponse answer) {
      header = new Header(answer.getHeader().getClusterId(), answer.getHeader().getRevision());
      if (call != null) {
        call.cancel("only the header was needed", null);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      result.accept(header);
    }
  }

  /** Requests on the old connection still end. */
  void replaceChannel(ManagedChannel next) {
    ManagedChannel old = channel;
    channel = next;
    probing = false;
    hasAnswered = false;
    old.shutdown();
  }

  /** Fails all its calls. Any thread. */
  void close() {
    channel.shutdownNow();
  }
}
