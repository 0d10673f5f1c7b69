package io.ringdaemon.store.etcd.client;

import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.StoreException.Reason;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.text.Failures;

/**
 * Converts failures of etcd to messages that say what to do. It reads their words where no code
 * tells: several of etcd's errors share one, and etcd's grpc-proxy passes on none.
 */
final class EtcdFailure {
  private EtcdFailure() {}

  static StoreException of(EtcdConfig config, Throwable failure) {
    Throwable cause = Failures.unwrapped(failure);
    String message = StoreException.rootMessage(cause);
    ErrorCode code = cause instanceof EtcdException etcd ? etcd.getErrorCode() : ErrorCode.UNKNOWN;
    if (message.contains("request is too large")) {
      return new StoreException(
          Reason.TOO_LARGE,
          message + ": raise etcd's --max-request-bytes, or use fewer tokens or items",
          cause);
    }
    if (message.contains("database space exceeded")) {
      return new StoreException(
          Reason.FULL,
          "it is full and refuses all writes (database space exceeded): run etcdctl compact,"
              + " etcdctl defrag --cluster and etcdctl alarm disarm, then set etcd's"
              + " --auto-compaction-retention",
          cause);
    }
    if (message.contains("user name is empty")
        || message.contains("authentication failed")
        || message.contains("invalid auth token")
        || code == ErrorCode.UNAUTHENTICATED) {
      return refused(config, message, cause);
    }
    if (code == ErrorCode.PERMISSION_DENIED || message.contains("permission denied")) {
      return new StoreException(
          Reason.REFUSED,
          "%s: %s may not use this key; grant it readwrite on the ring's prefix"
              .formatted(message, user(config)),
          cause);
    }
    if (code == ErrorCode.DEADLINE_EXCEEDED || message.contains("deadline")) {
      return new StoreException(
          Reason.UNREACHABLE,
          "no answer within " + config.requestTimeout().toMillis() + " ms",
          cause);
    }
    return new StoreException(Reason.UNREACHABLE, message, cause);
  }

  private static StoreException refused(EtcdConfig config, String message, Throwable why) {
    String fix =
        config.username().isEmpty()
            ? "it requires a user name and password: set etcd.username and etcd.password"
            : "it refuses " + user(config) + ": check etcd.username and etcd.password";
    return new StoreException(Reason.REFUSED, fix + " (" + message + ")", why);
  }

  private static String user(EtcdConfig config) {
    return config.username().isEmpty()
        ? "a client without a user name"
        : "user \"" + config.username() + "\"";
  }
}
