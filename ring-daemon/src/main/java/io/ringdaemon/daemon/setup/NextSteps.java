package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.console.Credential;
import io.ringdaemon.gossip.mesh.security.PemFile;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateEncodingException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Tells the operator what {@code init} has done, and what to do next. */
record NextSteps(NodeSetup node, boolean isService, PrintWriter out) {
  void print(List<SetupFiles.Entry> changes, List<String> notes, boolean joining) {
    out.println(
        changes.isEmpty()
            ? "Nothing has changed in %s.".formatted(node.dir())
            : changes.stream()
                .map(SetupFiles.Entry::name)
                .collect(Collectors.joining(", ", "Wrote to " + node.dir() + ": ", ".")));
    notes.forEach(note -> out.println("  " + note));
    out.printf(
        "%s (%s) %s the cluster %s, %s.%n",
        node.name(),
        node.address(),
        isService ? "is in" : "is set up for",
        node.cluster().label(),
        role());
    if (node.behindNat()) {
      out.printf(
          "This host doesn't have that address, so NAT must forward TCP port %d to it.%n",
          node.address().port());
    }
    if (!isService) {
      printStart();
    }
    if (!joining) {
      node.cluster().store().filter(ClusterStore::isEtcd).ifPresent(etcd -> printCompaction());
      printToken();
    }
    printAccess();
  }

  private void printCompaction() {
    out.printf(
        "%netcd keeps every heartbeat until it is compacted. Unless yours is, start its members with:%n  --auto-compaction-retention=%dm%n",
        ClusterStore.RETENTION.toMinutes());
  }

  private String role() {
    Optional<ClusterStore> store = node.cluster().store();
    if (store.isPresent()) {
      return "under the key %s of %s".formatted(store.get().key(), store.get());
    }
    if (node.cluster().ring().voters().isEmpty()) {
      return "which has no voters: in a network partition each side has a leader";
    }
    return node.witness()
        ? "as a witness"
        : node.votes() ? "and votes" : "and isn't one of its voters";
  }

  private void printStart() {
    out.printf(
        "%nStart the daemon, or restart it:%n  ring-daemon run --config.file=%s%s%n",
        word(NodeSetup.CONFIG),
        Files.isDirectory(node.dir().resolve("conf.d")) ? " --config.dir=" + word("conf.d") : "");
    out.printf(
        "For commands, set:%n  export RING_DAEMON_URL=http://127.0.0.1:%d RING_DAEMON_TOKEN_FILE=%s%n",
        node.httpPort(), word(Credential.OPERATOR_FILE));
  }

  private void printToken() {
    String token = NodeSetup.freshToken(node.dir()).text();
    long lines = token.lines().count();
    boolean hasStore = node.cluster().store().isPresent();
    out.printf(
        "%nOn each other host, run \"ring-daemon init --join%s\" and paste this token%s.%s%n%n%s%n%n",
        isService ? "" : " --dir=DIR",
        lines > 1 ? ", all " + lines + " lines" : "",
        !hasStore && node.cluster().seeds().size() > 1
            ? " The cluster begins to work once two hosts run."
            : "",
        token);
    out.printf(
        "Keep it secret: it gives full access to the cluster%s. To show it again: ring-daemon init --print-token%s%n",
        hasStore ? ", and this host's access to the store" : "",
        isService ? "" : " --dir=" + word(""));
  }

  private void printAccess() {
    out.printf(
        "%nPages: %s/%s%n",
        node.url(),
        node.cluster().openPages() ? "" : " (for other hosts, repeat this with --open-pages)");
    if (node.cluster().openPages()) {
      out.println(
          "  The browser may ask you to accept this certificate: SHA-256 "
              + fingerprint(node.dir()));
    }
    out.printf(
        "  Sign in with any name, and the token in %s as the password.%n",
        node.dir().resolve(Credential.OPERATOR_FILE));
    if (node.readersSignIn()) {
      out.printf(
          "This cluster has its own accounts, so nobody can read here without a token. Copy the further lines of another host's %s to %s.%n",
          NodeSetup.ACCOUNTS, node.dir().resolve(NodeSetup.ACCOUNTS));
    } else if (isService) {
      out.printf(
          "Root's commands and jobs need no options. To let another user run jobs: usermod -aG %s USER%n",
          Credential.WORKERS);
    }
  }

  static String fingerprint(Path dir) {
    Path file = dir.resolve(HostCertificate.FILE);
    try {
      return SetupFiles.sha256(PemFile.certificates(file).getFirst().getEncoded())
          .toUpperCase(Locale.ROOT);
    } catch (CertificateEncodingException | IllegalArgumentException unusable) {
      return "unknown, because of " + unusable.getMessage();
    }
  }

  /** The path of a file as one word of a shell. */
  private String word(String file) {
    String path = node.dir().resolve(file).toString();
    return path.matches("[\\w./-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
  }
}
