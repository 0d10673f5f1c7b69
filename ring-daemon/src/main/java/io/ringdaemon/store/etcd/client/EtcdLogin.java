package io.ringdaemon.store.etcd.client;

import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.grpc.CallCredentials;
import io.grpc.CallCredentials.MetadataApplier;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;

/**
 * Gives all calls to etcd the token of one shared login. By itself, jetcd logs in for each call
 * that has no token. etcd hashes the password each time, even if the client has given up, so a busy
 * etcd would never catch up.
 *
 * <p>A login gets much more time than a request. Until etcd has accepted a token, the pauses
 * between logins double. Calls fail at once during a pause, with the last cause.
 *
 * <p>etcd's default tokens contain a Raft index, and etcd holds a request until it has reached that
 * index. A restore resets the index, also if it raises the revision. So a token is given up when
 * the history changes, when the member may have restarted, and when etcd holds its requests.
 *
 * <p>If etcd has no authentication, calls go without a token until it refuses one. So
 * authentication can be turned on and off at any time.
 *
 * <p><b>Threading:</b> called from any thread; state is confined to the thread of {@link
 * EtcdMembers}. <b>Bounds:</b> one login at a time; a call waits for less than its own timeout.
 */
final class EtcdLogin implements ClientInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  static final String NO_USER = "user name is empty";

  /** jetcd repeats a request after this answer. */
  private static final Status EXPIRED =
      Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token");

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(30);

  /** After an outage, a daemon returns as soon with a password as without one. */
  private static final Duration MAX_PAUSE_IN_OUTAGE = Duration.ofSeconds(5);

  private final EtcdMembers members;
  private final String user;

  /** Ends before a call's deadline, so that its failure names the login. */
  private final Duration maxWait;

  private final Map<MetadataApplier, Credentials> waiting = new LinkedHashMap<>();
  private String token = ""; // empty without one
  private long history; // in which the token was given
  private long givenAt;
  private long acceptedAt; // when the token was given, or last used to read or write keys
  private boolean isAuthenticationOff;
  private boolean loggingIn;
  private String lastFailure = "";
  private final Backoff pauses = new Backoff(new SplittableRandom(), FIRST_PAUSE, MAX_PAUSE);
  private long nextLoginAt = System.nanoTime();

  EtcdLogin(EtcdConfig config, EtcdMembers members) {
    this.members = members;
    this.user = config.username();
    this.maxWait = config.requestTimeout().multipliedBy(3).dividedBy(4);
  }

  /** Those of one call. gRPC asks for them once it has a connection. */
  private final class Credentials extends CallCredentials {
    private final boolean isForKeys; // etcd may renew a lease without a look at the token
    private String sent = "";
    private long sentAt;

    private Credentials(MethodDescriptor<?, ?> method) {
      this.isForKeys = KVGrpc.SERVICE_NAME.equals(method.getServiceName());
    }

    @Override
    public void applyRequestMetadata(RequestInfo request, Executor unused, MetadataApplier call) {
      members.execute(() -> provide(this, call));
    }
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    Credentials credentials = new Credentials(method);
    return new SimpleForwardingClientCall<>(
        members.interceptCall(method, options.withCallCredentials(credentials), next)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(checking(credentials, listener), headers);
      }
    };
  }

  private <A> ClientCall.Listener<A> checking(
      Credentials credentials, ClientCall.Listener<A> listener) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onClose(Status status, Metadata trailers) {
        members.execute(() -> onAnswer(credentials, status));
        super.onClose(says(status, NO_USER) || hasExpired(status) ? EXPIRED : status, trailers);
      }
    };
  }

  /** For the next login, which needn't wait. */
  void usePassword(String next) {
    members.execute(() -> {
      members.usePassword(next);
      endPauses();
    });
  }

  private void provide(Credentials credentials, MetadataApplier call) {
    if (history != members.history()) {
      history = members.history();
      token = "";
      endPauses(); // logins have failed while that history was refused
    } else if (members.mayHaveRestartedSince(givenAt)) {
      token = "";
    }
    if (!token.isEmpty()) {
      Metadata headers = new Metadata();
      headers.put(TOKEN, token);
      credentials.sent = token;
      credentials.sentAt = System.nanoTime();
      call.apply(headers);
    } else if (isAuthenticationOff) {
      call.apply(new Metadata());
    } else if (loggingIn || System.nanoTime() - nextLoginAt >= 0) {
      waiting.put(call, credentials);
      var _ = members.after(maxWait, () -> giveUp(call));
      logIn();
    } else {
      fail(call, lastFailure);
    }
  }

  private void giveUp(MetadataApplier call) {
    if (waiting.remove(call) != null) {
      fail(
          call,
          "no answer to the login of user \"%s\" yet; a busy etcd needs long to check a password"
              .formatted(user));
    }
  }

  /** gRPC replaces most other codes, and jetcd repeats some. */
  private static void fail(MetadataApplier call, String why) {
    call.fail(Status.UNKNOWN.withDescription(why).withCause(new IllegalStateException(why)));
  }

  private void logIn() {
    if (loggingIn) {
      return;
    }
    loggingIn = true;
    var call = members.newRequest(AuthGrpc.getAuthenticateMethod(), CallOptions.DEFAULT, TIMEOUT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(AuthenticateResponse answer) {
            token = answer.getToken();
            history = members.history();
            givenAt = System.nanoTime();
            acceptedAt = givenAt;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            onLogin(status);
          }
        },
        new Metadata());
    call.sendMessage(members.account());
  }

  private void onLogin(Status status) {
    loggingIn = false;
    isAuthenticationOff = says(status, "authentication is not enabled");
    lastFailure =
        switch (status.getCode()) {
          case OK -> "it has refused the token of the last login";
          case DEADLINE_EXCEEDED ->
              "no answer to the login within %d s".formatted(TIMEOUT.toSeconds());
          default -> StoreException.rootMessage(status.asException());
        };
    Duration longest =
        status.getCode() == Status.Code.UNAVAILABLE ? MAX_PAUSE_IN_OUTAGE : MAX_PAUSE;
    nextLoginAt = System.nanoTime() + Math.min(longest.toNanos(), pauses.next().toNanos());
    Map<MetadataApplier, Credentials> calls = new LinkedHashMap<>(waiting);
    waiting.clear();
    calls.forEach((call, credentials) -> provide(credentials, call));
  }

  /** jetcd repeats a request whose token has expired. */
  private void onAnswer(Credentials call, Status status) {
    // Without a token, etcd takes the user's name from a client certificate, if there is one.
    if (isAuthenticationOff
        && (says(status, NO_USER) || status.getCode() == Status.Code.PERMISSION_DENIED)) {
      isAuthenticationOff = false;
      endPauses();
    }
    if (call.sent.isEmpty() || !call.sent.equals(token)) {
      return;
    }
    if (status.isOk()) {
      acceptedAt = call.isForKeys ? System.nanoTime() : acceptedAt;
      endPauses();
    } else if (hasExpired(status)) {
      token = "";
    } else if (hasTimedOut(status) && wasHeld(call)) {
      token = "";
      members.restartWatches(); // they have no deadline, so etcd would hold them for ever
    }
  }

  /**
   * Whether etcd has answered only requests without the token. A timeout alone is no reason for a
   * login, because the logins of all daemons would add to the load of an etcd that is slow.
   */
  private boolean wasHeld(Credentials call) {
    return call.sentAt - acceptedAt > 0 && members.hasPassedProbeSince(call.sentAt);
  }

  /** By the words, because etcd's grpc-proxy doesn't pass on the code of an error. */
  private static boolean hasExpired(Status status) {
    return says(status, "invalid auth token") || says(status, "revision of auth store is old");
  }

  private static boolean hasTimedOut(Status status) {
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED || says(status, "deadline exceeded");
  }

  private void endPauses() {
    pauses.reset();
    nextLoginAt = System.nanoTime();
  }

  /** For errors that have no gRPC code of their own, or lose it in the grpc-proxy. */
  static boolean says(Status status, String words) {
    return String.valueOf(status.getDescription()).contains(words);
  }
}
