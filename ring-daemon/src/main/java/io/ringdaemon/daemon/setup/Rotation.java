package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.MemberlistConfig;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Replaces the secrets of one host in two steps, while its daemon runs. After {@link #accept}, old
 * and new ones work, and after {@link #finish} only the new ones. Two nodes use a key that both
 * have, so hosts that are one step apart stay connected.
 *
 * <p>Only the operator carries the new secrets from host to host: whoever has the old ones can read
 * and send gossip.
 */
final class Rotation {
  private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(1);

  /** A daemon reads changed accounts within 10 s. */
  private static final Duration ACCOUNTS_DELAY = Duration.ofSeconds(11);

  private final SetupFiles files;
  private final Interruption interruption;
  private final Path dir;
  private final LocalDaemon daemon;
  private final JoinToken token;
  private final SecretFiles present;

  Rotation(Path dir, SetupFiles files, Interruption interruption) {
    this.dir = dir;
    this.files = files;
    this.interruption = interruption;
    DaemonConfig config = NodeSetup.readConfig(dir);
    if (config.memberlist().engine() != MemberlistConfig.Engine.SCALECUBE
        || !Path.of(config.memberlist().encryptionKeysFile()).equals(dir.resolve(NodeSetup.KEYS))
        || !Path.of(config.server().authFile()).equals(dir.resolve(NodeSetup.ACCOUNTS))) {
      throw refused(
          "The configuration has another memberlist.engine, encryption_keys_file or server.auth_file than init wrote. Replace the secrets by hand: docs/security.md, \"Shared keys for gossip\".");
    }
    daemon = new LocalDaemon(config);
    token = NodeSetup.readToken(dir);
    present = NodeSetup.readSecretFiles(dir);
  }

  /** Accepts new secrets, or keeps those of a rotation that has begun. */
  void begin() throws IOException {
    if (present.nextKey().isEmpty() || present.replaces(token.secrets())) {
      accept(JoinToken.Secrets.generate());
    }
  }

  /** Returns false if these are the host's only secrets already. */
  boolean accept(JoinToken given) throws IOException {
    if (!given.label().equals(token.label())) {
      throw refused("The token is of another cluster than this host.");
    }
    JoinToken.Secrets next = given.secrets();
    if (present.nextKey().isEmpty() && next.equals(token.secrets())) {
      return false;
    }
    if (files.isRetired(next.key()) || present.replaces(next)) {
      throw refused(
          "This token has secrets that were replaced. Give the one that \"ring-daemon rotate --begin\" has printed.");
    }
    accept(next);
    return true;
  }

  private void accept(JoinToken.Secrets next) throws IOException {
    SecretFiles both = present.accepting(token.secrets(), next);
    var _ = KeyRing.parse(dir.resolve(NodeSetup.KEYS), both.keys()); // there may be too many
    try {
      files.write(both.entries());
      awaitKeys(reply -> !reply.lacks(next.key()));
      // Jobs that start now must not get a token that the daemon doesn't know yet.
      if (daemon.greet().isPresent()
          && !interruption.await(LOAD_TIMEOUT, () -> daemon.accepts(next.worker()))) {
        throw notLoaded();
      }
      interruption.check();
      files.write(SecretFiles.tokens(next));
    } catch (IOException | RuntimeException failed) {
      files.rollBack();
      throw failed;
    }
    files.commit();
  }

  /** Returns false if no rotation has begun on this host. */
  boolean finish(boolean force) throws IOException {
    if (present.nextKey().isEmpty()) {
      if (!files.hasRotated()) {
        throw refused(
            "This host has no new secrets. First run \"ring-daemon rotate --begin\" on one host, and \"ring-daemon rotate --accept\" on the others.");
      }
      return false;
    }
    if (present.replaces(token.secrets())) {
      throw refused("The first step has not ended on this host. Repeat it.");
    }
    if (!force) {
      requireKeyOnOthers();
    }
    SecretFiles finished = present.finished();
    List<String> old =
        present.allKeys().stream().filter(key -> !key.equals(finished.newestKey())).toList();
    try {
      files.write(finished.entries());
      files.recordRotation(NodeSetup.secretEntries(token, files.readersSignIn()), old);
      if (daemon.greet().isPresent()) {
        interruption.pause(ACCOUNTS_DELAY);
        awaitKeys(reply -> reply.keys().isPresent() && old.stream().noneMatch(reply::has));
      }
    } catch (IOException | RuntimeException failed) {
      files.rollBack();
      throw failed;
    }
    files.commit();
    return true;
  }

  /**
   * Checks the peers that haven't left, and all voters. The cluster needs a voter back, also one
   * that has shut down or that the daemon hasn't met since its start.
   */
  private void requireKeyOnOthers() {
    if (daemon.greet().isEmpty()) {
      throw refused(
          "This host's daemon doesn't run, so the other hosts can't be checked. Start it, or add --force.");
    }
    Map<String, List<Address>> hosts = otherHosts();
    Set<Address> ready =
        Greetings.exchange(hosts.values().stream().flatMap(List::stream).toList()).stream()
            .filter(reply -> reply.has(token.secrets().key()))
            .map(Greetings.Reply::address)
            .collect(Collectors.toSet());
    String missing =
        hosts.entrySet().stream()
            .filter(host -> host.getValue().stream().noneMatch(ready::contains))
            .map(Map.Entry::getKey)
            .collect(Collectors.joining(", "));
    if (!missing.isEmpty()) {
      throw refused(
          "These hosts don't have the new secrets, or are down: %s. There, run \"ring-daemon rotate --accept\". To cut them off instead, add --force."
              .formatted(missing));
    }
  }

  /** The addresses of each, by how it is shown. A voter's name may have none, or several. */
  private Map<String, List<Address>> otherHosts() {
    String worker = token.secrets().worker();
    List<LocalDaemon.Member> peers = daemon.peers(worker);
    Map<String, List<Address>> hosts = new TreeMap<>();
    peers.stream()
        .filter(peer -> !peer.hasLeft())
        .forEach(peer -> hosts.put(peer.toString(), List.of(peer.address())));
    Address own = daemon.runningAddress(worker);
    for (String voter : daemon.voters(worker)) {
      if (!HostAddresses.standsFor(voter, own)) {
        List<Address> addresses = HostAddresses.lookUp(voter);
        hosts.putIfAbsent(
            peers.stream()
                .filter(peer -> addresses.contains(peer.address()))
                .map(LocalDaemon.Member::toString)
                .findFirst()
                .orElse("the voter at " + voter),
            addresses);
      }
    }
    return hosts;
  }

  private void awaitKeys(Predicate<Greetings.Reply> loaded) {
    if (!interruption.await(LOAD_TIMEOUT, () -> daemon.greet().map(loaded::test).orElse(true))) {
      throw notLoaded();
    }
  }

  private static CommandFailure notLoaded() {
    return refused(
        "The daemon hasn't read the changed files within a minute, so they were put back. See \"ring-daemon status\".");
  }

  private static CommandFailure refused(String why) {
    return new CommandFailure(ExitCode.NO, Printable.text(why));
  }
}
