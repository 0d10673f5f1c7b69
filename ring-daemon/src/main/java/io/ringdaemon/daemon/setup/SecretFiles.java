package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.console.Credential;
import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.daemon.setup.SetupFiles.Reader;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The texts of a host's keys and accounts, and how a rotation changes them. Halfway, the new key is
 * marked as the next, and the accounts of the old tokens as replaced. Other accounts stay as they
 * are. Pure.
 */
record SecretFiles(String keys, String accounts) {
  private static final String NEXT = " " + KeyRing.NEXT;
  private static final String REPLACED = " # replaced";

  List<String> allKeys() {
    return keys.lines().map(SecretFiles::withoutComment).filter(key -> !key.isEmpty()).toList();
  }

  /** The new key, while a rotation is halfway. */
  Optional<String> nextKey() {
    return keys.lines()
        .filter(line -> line.strip().endsWith(NEXT))
        .map(SecretFiles::withoutComment)
        .filter(key -> !key.isEmpty())
        .findFirst();
  }

  /** The key of the join token. */
  String newestKey() {
    return nextKey().or(() -> allKeys().stream().findFirst()).orElse("");
  }

  /** Whether finishing would remove the account of one of these tokens. */
  boolean replaces(JoinToken.Secrets secrets) {
    return accounts
        .lines()
        .filter(line -> line.endsWith(REPLACED))
        .anyMatch(line -> isOf(line, secrets.operator()) || isOf(line, secrets.worker()));
  }

  /** Both {@code old} and {@code next} work. */
  SecretFiles accepting(JoinToken.Secrets old, JoinToken.Secrets next) {
    List<String> keyLines = new ArrayList<>(allKeys());
    keyLines.remove(next.key());
    keyLines.add(next.key() + NEXT);
    List<String> lines =
        replace(accounts.lines().toList(), "operator", old.operator(), next.operator());
    lines = replace(lines, "worker", old.worker(), next.worker());
    lines = replace(lines, "reader", old.reader(), next.reader());
    return new SecretFiles(text(keyLines), text(lines));
  }

  /** These accounts, and that of the reader's token if it is missing. */
  static String withReader(String accounts, JoinToken.Secrets secrets) {
    return text(replace(accounts.lines().toList(), "reader", secrets.reader(), secrets.reader()));
  }

  private static List<String> replace(List<String> lines, String role, String old, String next) {
    String secret = "sha256:" + SetupFiles.sha256(next);
    List<String> changed = new ArrayList<>();
    boolean added = lines.stream().anyMatch(line -> isOf(line, next) && !line.endsWith(REPLACED));
    for (String line : lines) {
      if (old.equals(next) || !isOf(line, old) || line.endsWith(REPLACED)) {
        changed.add(line);
        continue;
      }
      changed.add(line + REPLACED);
      if (!added) {
        changed.add(line.replaceFirst("^(\\s*(\\S+\\s+){3})\\S+", "$1" + secret));
        added = true;
      }
    }
    if (!added) {
      changed.add(role + " token " + role + " " + secret);
    }
    return changed;
  }

  /** Only the new secrets work. */
  SecretFiles finished() {
    return new SecretFiles(
        newestKey() + "\n",
        text(accounts.lines().filter(line -> !line.endsWith(REPLACED)).toList()));
  }

  List<Entry> entries() {
    return List.of(
        new Entry(NodeSetup.KEYS, keys, Reader.DAEMON),
        new Entry(NodeSetup.ACCOUNTS, accounts, Reader.DAEMON));
  }

  /** The files that commands and clients sign in with. */
  static List<Entry> tokens(JoinToken.Secrets secrets) {
    return List.of(
        new Entry(Credential.OPERATOR_FILE, secrets.operator() + "\n", Reader.OWNER),
        new Entry(Credential.WORKER_FILE, secrets.worker() + "\n", Reader.WORKERS),
        new Entry(NodeSetup.READER_TOKEN, secrets.reader() + "\n", Reader.OWNER));
  }

  private static boolean isOf(String account, String token) {
    String[] words = account.strip().split("\\s+", -1);
    return words.length > 3
        && !words[0].startsWith("#")
        && words[1].equals("token")
        && (words[3].equals(token)
            || words[3].equalsIgnoreCase("sha256:" + SetupFiles.sha256(token)));
  }

  private static String withoutComment(String line) {
    return line.replaceFirst("#.*", "").strip();
  }

  private static String text(List<String> lines) {
    return lines.stream().collect(Collectors.joining("\n", "", "\n"));
  }

  @Override
  public String toString() {
    return "<hidden>";
  }
}
