package io.ringdaemon.store.etcd.client;

import com.google.protobuf.Message;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.ringdaemon.store.etcd.ClusterTrust.Header;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One request to etcd. While it has no answer, {@link EtcdMembers} checks the member. If another
 * member is chosen and the request can be repeated without harm, it is sent there too, and the
 * first answer counts. A write of a key is sent only once. An answer from another history is a
 * failure.
 *
 * <p><b>Threading:</b> called from any thread; state is confined to the thread of {@link
 * EtcdMembers}. <b>Bounds:</b> all attempts share one deadline; at most {@value #MAX_ATTEMPTS}.
 */
final class EtcdCall<Q, A> extends ClientCall<Q, A> {
  private static final int MAX_ATTEMPTS = 8;

  private final EtcdMembers members;
  private final MethodDescriptor<Q, A> method;
  private final CallOptions options;
  private final AtomicBoolean sent = new AtomicBoolean();
  private final Metadata headers = new Metadata();

  /** The attempts that haven't ended. */
  private final List<Attempt> open = new ArrayList<>();

  private volatile Listener<A> listener = new Listener<>() {};
  private @Nullable Future<?> timer;
  private int attempts;
  private boolean done;

  EtcdCall(EtcdMembers members, MethodDescriptor<Q, A> method, CallOptions options) {
    this.members = members;
    this.method = method;
    this.options = options;
  }

  /**
   * Whether a call has one request and one answer. Renewals of leases are a stream, but jetcd's
   * {@code keepAliveOnce} opens one for each renewal. Its {@code keepAlive} can't be used here.
   */
  static boolean isRequest(MethodDescriptor<?, ?> method) {
    return method.getType() == MethodDescriptor.MethodType.UNARY
        || method
            .getFullMethodName()
            .equals(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName());
  }

  /** A lease that is granted twice has no keys, and expires. */
  static boolean isRepeatable(Object request) {
    if (request instanceof TxnRequest txn) {
      return txn.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
          && txn.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
    }
    return request instanceof RangeRequest
        || request instanceof LeaseKeepAliveRequest
        || request instanceof LeaseGrantRequest
        || request instanceof LeaseRevokeRequest
        || request instanceof AuthenticateRequest;
  }

  @Override
  public void start(Listener<A> responseListener, Metadata requestHeaders) {
    headers.merge(requestHeaders);
    listener = responseListener;
  }

  @Override
  public void sendMessage(Q request) {
    if (sent.compareAndSet(false, true)) {
      members.execute(() -> members.choose(member -> attempt(member, request)));
    }
  }

  private void attempt(EtcdMember member, Q request) {
    if (done) {
      return;
    }
    Optional<String> refusal = members.refusalOf(member);
    if (refusal.isPresent()) {
      finish(null, refused(member, refusal.get()), new Metadata());
      return;
    }
    if (attempts == 0 || mayRepeat(member, request)) {
      attempts++;
      open.add(new Attempt(member, request));
    }
    timer =
        members.after(
            EtcdMembers.PATIENCE,
            () -> {
              members.doubt();
              members.choose(next -> attempt(next, request));
            });
  }

  private static Status refused(EtcdMember member, String why) {
    String text = "%s is refused: %s".formatted(member.address(), why);
    return Status.UNAVAILABLE.withDescription(text).withCause(new IllegalStateException(text));
  }

  /**
   * Every answer of etcd has a header. Only reads and writes of keys are linearizable, and logins,
   * which go through the Raft log.
   */
  private Header headerOf(Object answer) {
    Message message = (Message) answer;
    var header =
        (ResponseHeader) message.getField(message.getDescriptorForType().findFieldByName("header"));
    return KVGrpc.SERVICE_NAME.equals(method.getServiceName())
            || answer instanceof AuthenticateResponse
        ? EtcdMember.linearizable(header)
        : new Header(header.getClusterId(), 0);
  }

  /**
   * Asking a slow member again only adds to its load. A renewal is the exception: a follower passes
   * it on to its leader, and keeps waiting for that one when another has been elected.
   */
  private boolean mayRepeat(EtcdMember member, Q request) {
    return attempts < MAX_ATTEMPTS
        && isRepeatable(request)
        && (request instanceof LeaseKeepAliveRequest
            || open.stream().noneMatch(attempt -> attempt.member == member));
  }

  @Override
  public void request(int messages) {}

  @Override
  public void halfClose() {}

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    Status status = Status.CANCELLED.withDescription(message).withCause(cause);
    members.execute(() -> finish(null, status, new Metadata()));
  }

  private void finish(@Nullable A answer, Status status, Metadata trailers) {
    if (done) {
      return;
    }
    done = true;
    if (timer != null) {
      timer.cancel(false);
    }
    open.forEach(other -> other.call.cancel("the request has ended", null));
    open.clear();
    if (answer != null) {
      listener.onHeaders(new Metadata());
      listener.onMessage(answer);
    }
    listener.onClose(status, trailers);
  }

  private final class Attempt extends Listener<A> {
    private final EtcdMember member;
    private final ClientCall<Q, A> call;
    private final long knownBefore = members.revision();
    private @Nullable A answer;

    private Attempt(EtcdMember member, Q request) {
      Metadata copy = new Metadata(); // a call adds to its headers
      copy.merge(headers);
      this.member = member;
      this.call = member.send(method, options, copy, request, this);
    }

    @Override
    public void onMessage(A message) {
      answer = message;
      if (method.getType() != MethodDescriptor.MethodType.UNARY && open.contains(this)) {
        call.halfClose();
        onClose(Status.OK, new Metadata());
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!open.remove(this)) {
        return;
      }
      Status judged = status.isOk() && answer != null ? judge(answer) : status;
      if (judged.getCode() == Status.Code.UNAVAILABLE) {
        members.doubt();
        if (!open.isEmpty()) {
          return;
        }
      }
      finish(judged.isOk() ? answer : null, judged, trailers);
    }

    private Status judge(A received) {

      return members
          .onAnswer(member, headerOf(received), knownBefore)
          .map(why -> refused(member, why))
          .orElse(Status.OK);
    }
  }
}
