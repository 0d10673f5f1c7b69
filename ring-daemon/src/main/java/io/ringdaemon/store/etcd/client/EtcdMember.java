package io.ringdaemon.store.etcd.client;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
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
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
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
  private static final ByteString PROBED_KEY = ByteString.copyFromUtf8("ring-daemon/leader/");

  /** A probe has no credentials. etcd checks them only after a majority has confirmed the read. */
  private static final Set<Status.Code> REFUSALS =
      Set.of(
          Status.Code.INVALID_ARGUMENT, Status.Code.PERMISSION_DENIED, Status.Code.UNAUTHENTICATED);

  private final EtcdAddress address;
  private volatile ManagedChannel channel;
  private boolean probing;
  private boolean hasAnswered;
  private long reconnectedAt = System.nanoTime();

  EtcdMember(EtcdAddress address, ManagedChannel channel) {
    this.address = address;
    this.channel = channel;
  }

  EtcdAddress address() {
    return address;
  }

  void onAnswer() {
    hasAnswered = true;
  }

  /** Until then its cluster is unknown, and a write could change another one. */
  boolean hasAnswered() {
    return hasAnswered;
  }

  boolean isConnected() {
    return channel.getState(false) == ConnectivityState.READY;
  }

  <Q, A> ClientCall<Q, A> newStream(MethodDescriptor<Q, A> method, CallOptions options) {
    return channel.newCall(method, options);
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

  /**
   * Sends a linearizable read, which a member that is cut off from the others fails too. Does
   * nothing while another probe is under way.
   *
   * @param result gets the ID of the member's cluster; empty if it has failed
   */
  void probe(CallOptions options, Consumer<OptionalLong> result) {
    if (probing) {
      return;
    }
    probing = true;
    Consumer<OptionalLong> done =
        cluster -> {
          probing = false;
          result.accept(cluster);
        };
    send(
        KVGrpc.getRangeMethod(),
        options,
        new Metadata(),
        RangeRequest.newBuilder().setKey(PROBED_KEY).setCountOnly(true).build(),
        new ClientCall.Listener<RangeResponse>() {
          private long cluster;

          @Override
          public void onMessage(RangeResponse answer) {
            cluster = answer.getHeader().getClusterId();
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (REFUSALS.contains(status.getCode())) {
              new Identification(done).start(options);
            } else {
              done.accept(status.isOk() ? OptionalLong.of(cluster) : OptionalLong.empty());
            }
          }
        });
  }

  /** A refused read has no ID, but etcd refuses a watch with a message that has one. */
  private final class Identification extends ClientCall.Listener<WatchResponse> {
    private final Consumer<OptionalLong> result;
    private @Nullable ClientCall<WatchRequest, WatchResponse> call;
    private long cluster = ClusterTrust.NONE;

    private Identification(Consumer<OptionalLong> result) {
      this.result = result;
    }

    private void start(CallOptions options) {
      var watch = WatchCreateRequest.newBuilder().setKey(PROBED_KEY);
      var request = WatchRequest.newBuilder().setCreateRequest(watch).build();
      call = send(WatchGrpc.getWatchMethod(), options, new Metadata(), request, this);
    }

    @Override
    public void onMessage(WatchResponse answer) {
      cluster = answer.getHeader().getClusterId();
      if (call != null) {
        call.cancel("only the ID was needed", null);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      result.accept(OptionalLong.of(cluster));
    }
  }

  /** Requests on the old connection still end. */
  void replaceChannel(ManagedChannel next) {
    ManagedChannel old = channel;
    channel = next;
    old.shutdown();
  }

  /** Fails all its calls. Any thread. */
  void close() {
    channel.shutdownNow();
  }
}
