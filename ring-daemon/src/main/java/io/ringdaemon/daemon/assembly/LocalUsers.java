package io.ringdaemon.daemon.assembly;

import io.ringdaemon.client.internal.SocketOwners;
import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.local.PeerUsers;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Identity;
import io.ringdaemon.web.http.LocalRights;
import io.ringdaemon.web.http.Role;
import io.ringdaemon.web.http.Router;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.FileSystems;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Gives the users of this host the rights that {@code init} would give them, while there are no
 * accounts. Root and the daemon's user are operators, the group {@link #WORKERS} has the workers,
 * and all others are readers. Warns of readers whose work is refused, because cron and supervisors
 * tell nobody.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> {@link #MAX_REFUSED} users.
 */
final class LocalUsers implements LocalRights, Feature {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Identity UNKNOWN = Identity.ofUser("(unknown)", Role.READER);
  private static final String WORKERS = "ring-daemon-workers";
  private static final int MAX_REFUSED = 100;

  /** A nightly job is still reported the next day. */
  private static final Duration RETENTION = Duration.ofHours(24);

  private final PeerUsers peers;
  private final LongSupplier nanoTime;
  private final long ownUser = SocketOwners.ownUser();
  private final Map<String, Long> refusedAt = BoundedMap.fifo(MAX_REFUSED); // guarded by this

  LocalUsers(PeerUsers peers, LongSupplier nanoTime) {
    this.peers = peers;
    this.nanoTime = nanoTime;
  }

  @Override
  public CompletionStage<Identity> identify(InetSocketAddress server, InetSocketAddress client) {
    return peers
        .find(server, client)
        .thenApplyAsync(
            user -> user.filter(id -> id >= 0).map(this::identity).orElse(UNKNOWN), peers.thread());
  }

  private Identity identity(long user) {
    String name = SocketOwners.nameOf(user);
    Role role =
        user == 0 || user == ownUser ? Role.OPERATOR : isWorker(user) ? Role.WORKER : Role.READER;
    if (role == Role.WORKER) {
      onAdmitted(name);
    }
    return Identity.ofUser(name, role);
  }

  private static boolean isWorker(long user) {
    String id = Long.toString(user);
    Optional<String> ownGroup = SocketOwners.rowOf("/etc/passwd", ":", 2, id).map(it -> it.get(3));
    return SocketOwners.rowOf("/etc/group", ":", 0, WORKERS)
        .filter(group ->
            ownGroup.equals(Optional.of(group.get(2)))
                || Stream.of(group.get(3).split(",", -1))
                    .flatMap(member -> named(member).stream())
                    .anyMatch(member -> named(id).equals(Optional.of(member))))
        .isPresent();
  }

  /**
   * By its name or ID. The system also finds users that aren't in /etc/passwd, as those of LDAP.
   */
  private static Optional<UserPrincipal> named(String user) {
    try {
      return Optional.of(
          FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(user));
    } catch (IOException noSuchUser) {
      return Optional.empty();
    }
  }

  private synchronized void onAdmitted(String user) {
    refusedAt.remove(user);
  }

  /** A client that has gone before it was identified may have had every right. */
  @Override
  public synchronized void onRefusedWork(Identity user) {
    if (!user.equals(UNKNOWN) && refusedAt.put(user.name(), nanoTime.getAsLong()) == null) {
      LOG.log(
          System.Logger.Level.WARNING,
          "The work of a user is refused, because it isn''t in the group {0}. user={1}",
          WORKERS,
          user.name());
    }
  }

  @Override
  public synchronized Optional<Summary> summary() {
    refusedAt.values().removeIf(at -> nanoTime.getAsLong() - at > RETENTION.toNanos());
    if (refusedAt.isEmpty()) {
      return Optional.empty();
    }
    Finding refused =
        new Finding(
            ProblemCode.WORK_REFUSED,
            Finding.Level.WARNING,
            "users refused",
            "This daemon refuses the work of these users, who may only read: %s."
                .formatted(Wording.names(List.copyOf(refusedAt.keySet()))),
            "Their jobs, workers and locks don't run on this host. This ends when they are let in, when the daemon restarts, or a day after the last refusal.",
            "Run \"usermod -aG %s USER\" for each. To let every user of this host do everything, set server.allow_insecure: true."
                .formatted(WORKERS));
    return Optional.of(new Summary("Users", "/docs/security.md", List.of(refused)));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
