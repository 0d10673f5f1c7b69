package io.ringdaemon.daemon.assembly;

import static java.util.concurrent.CompletableFuture.completedStage;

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
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;

/**
 * Gives the users of this host the rights that {@code init} would give them, while there are no
 * accounts. Root and the daemon's user are operators, the group {@link #WORKERS} has the workers,
 * and all others are readers. Reports readers whose work is refused, because cron and supervisors
 * tell nobody.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> {@link #MAX_REFUSED} users. While {@link
 * #MAX_DIRECTORY_QUESTIONS} questions wait for a directory, further ones get a reader's rights.
 */
final class LocalUsers implements LocalRights, Feature {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final String WORKERS = WorkersGroup.NAME;
  private static final String INIT = "create accounts with \"ring-daemon init\", and send a token";
  private static final Identity UNKNOWN =
      Identity.ofUser(
          "(unknown)",
          Role.READER,
          "This client may only read, because Linux doesn't show its user, as under WSL or gVisor. For changes and work, %s."
              .formatted(INIT));

  private static final int MAX_REFUSED = 100;
  private static final int MAX_DIRECTORY_QUESTIONS = 100;

  /** A nightly job is still known the next night, also when the clocks have changed. */
  private static final Duration RETENTION = Duration.ofHours(26);

  /** The requests of one command lie closer together. */
  private static final Duration MIN_REPEAT = Duration.ofSeconds(1);

  /** When a user's work was refused for the first and the last time. */
  private record Refusals(String why, long first, long last) {
    boolean haveRepeated() {
      return last - first >= MIN_REPEAT.toNanos();
    }
  }

  private final PeerUsers peers;
  private final WorkersGroup group;
  private final LongSupplier nanoTime;
  private final long ownUser;
  private final Semaphore directoryQuestions = new Semaphore(MAX_DIRECTORY_QUESTIONS);
  private final Map<String, Refusals> refused = BoundedMap.fifo(MAX_REFUSED); // guarded by this

  LocalUsers(PeerUsers peers, WorkersGroup group, long ownUser, LongSupplier nanoTime) {
    this.peers = peers;
    this.group = group;
    this.ownUser = ownUser;
    this.nanoTime = nanoTime;
  }

  @Override
  public CompletionStage<Identity> identify(InetSocketAddress server, InetSocketAddress client) {
    return peers
        .find(server, client)
        .thenComposeAsync(
            user -> user.filter(id -> id >= 0).map(this::identify).orElse(completedStage(UNKNOWN)),
            peers.thread());
  }

  /** Reads files, but doesn't wait for a directory. */
  CompletionStage<Identity> identify(long user) {
    String name = group.nameOf(user).orElse(Long.toString(user));
    if (SocketOwners.isOverflow(user)) {
      return completedStage(
          Identity.ofUser(
              name,
              Role.READER,
              "The user %s may only read, because Linux also shows its ID for every user outside the daemon's user namespace, as with PrivateUsers=yes. Use another user, or %s."
                  .formatted(name, INIT)));
    }
    if (user == 0 || user == ownUser) {
      return completedStage(Identity.ofUser(name, Role.OPERATOR, "It may do everything."));
    }
    return group
        .inFiles(user)
        .map(CompletableFuture::completedStage)
        .orElseGet(() -> askDirectory(user))
        .thenApply(membership -> identity(user, name, membership));
  }

  private CompletionStage<WorkersGroup.Membership> askDirectory(long user) {
    if (!directoryQuestions.tryAcquire()) {
      return completedStage(WorkersGroup.Membership.OUTSIDER);
    }
    return CompletableFuture.supplyAsync(() -> group.inDirectory(user), peers.directoryThread())
        .whenComplete((membership, failure) -> directoryQuestions.release());
  }

  private Identity identity(long user, String name, WorkersGroup.Membership membership) {
    String otherChanges = "Other changes need root, or the daemon's user.";
    if (membership == WorkersGroup.Membership.MEMBER) {
      onAdmitted(name);
      return Identity.ofUser(
          name,
          Role.WORKER,
          "The user %s may only work, as all members of the group %s. %s"
              .formatted(name, WORKERS, otherChanges));
    }
    String create =
        membership == WorkersGroup.Membership.NO_GROUP
            ? "groupadd --system " + WORKERS + " && "
            : "";
    String add =
        group.nameOf(user).isPresent()
            ? "\"%susermod -aG %s %s\"".formatted(create, WORKERS, name)
            : "\"%1$sgpasswd -a NAME %2$s\" if a directory has its name, and otherwise \"%1$suseradd --uid %3$s -G %2$s NAME\""
                .formatted(create, WORKERS, name);
    return Identity.ofUser(
        name,
        Role.READER,
        "The user %s may only read. For jobs, locks and other work, add it to the group %s: %s. %s"
            .formatted(name, WORKERS, add, otherChanges));
  }

  private synchronized void onAdmitted(String user) {
    refused.remove(user);
  }

  /** A client that has gone before it was identified may have had every right. */
  @Override
  public synchronized void onRefusedWork(Identity user) {
    if (user.equals(UNKNOWN)) {
      return;
    }
    long now = nanoTime.getAsLong();
    forgetOld(now);
    Refusals before = refused.get(user.name());
    refused.put(
        user.name(),
        new Refusals(user.whyRefused().orElse(""), before == null ? now : before.first, now));
    if (before == null) {
      LOG.log(
          System.Logger.Level.WARNING,
          "The work of a user is refused, because it isn''t in the group {0}. user={1}",
          WORKERS,
          user.name());
    }
  }

  private void forgetOld(long now) {
    refused.values().removeIf(it -> now - it.last > RETENTION.toNanos());
  }

  /** A single refusal is only a notice, because it is usually somebody who has tried a command. */
  @Override
  public synchronized Optional<Summary> summary() {
    forgetOld(nanoTime.getAsLong());
    if (refused.isEmpty()) {
      return Optional.empty();
    }
    Finding finding =
        new Finding(
            ProblemCode.WORK_REFUSED,
            refused.values().stream().anyMatch(Refusals::haveRepeated)
                ? Finding.Level.WARNING
                : Finding.Level.NOTICE,
            "users refused",
            "This daemon refuses the work of these users, who may only read: %s."
                .formatted(Wording.names(List.copyOf(refused.keySet()))),
            "Their jobs, workers and locks don't run on this host. This ends when they are let in, when the daemon restarts, or a day after the last refusal.",
            refused.values().iterator().next().why
                + " To let every user of this host do everything, set server.allow_insecure: true.");
    return Optional.of(new Summary("Users", "/docs/security.md", List.of(finding)));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
