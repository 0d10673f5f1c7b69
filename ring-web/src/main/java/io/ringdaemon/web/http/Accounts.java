package io.ringdaemon.web.http;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The accounts that may use the HTTP server, read from a file with lines {@code ROLE KIND NAME
 * SECRET}. {@code #} begins a comment.
 *
 * <pre>
 *   operator token       deploy  8Zk3…                       # 16 characters or more
 *   operator token       ci      sha256:9f86d081…            # or its SHA-256 in hex
 *   worker   token       cron    Xw81…                       # for ring-daemon lead
 *   worker   token       shop    Tq4m… prefixes=shop-,shop/  # only such names
 *   operator certificate ring-admin                          # a name in the client certificate
 *   reader   anonymous                                       # clients without a credential
 * </pre>
 *
 * <p>Tokens are stored as SHA-256 hashes and compared in constant time. Immutable. <b>Bounds:</b>
 * 10,000 accounts.
 */
public final class Accounts {
  private static final int MAX_ACCOUNTS = 10_000;
  private static final int MIN_TOKEN_LENGTH = 16;
  private static final String HASH_PREFIX = "sha256:";
  private static final String PREFIXES = "prefixes=";

  /** No credentials are configured: every client may do everything. */
  public static final Accounts NOT_NEEDED = new Accounts(false);

  private static final class Token {
    private final byte[] hash;
    private final Identity owner;

    Token(byte[] hash, Identity owner) {
      this.hash = hash;
      this.owner = owner;
    }
  }

  private final boolean needed;
  private final List<Token> tokens = new ArrayList<>();
  private final Map<String, Identity> certificates = new HashMap<>();
  private boolean anyCertificate;
  private boolean anonymous;

  private Accounts(boolean needed) {
    this.needed = needed;
  }

  /**
   * Clients with a certificate that the TLS layer trusts are operators. There are no other
   * accounts.
   */
  public static Accounts anyCertificate() {
    Accounts accounts = new Accounts(true);
    accounts.anyCertificate = true;
    return accounts;
  }

  /**
   * Parses {@code text}. Error messages refer to it as {@code file}.
   *
   * @throws IllegalArgumentException if a line is invalid; the message never contains a secret
   */
  public static Accounts parse(String file, String text) {
    Accounts accounts = new Accounts(true);
    int number = 0;
    for (String line : text.split("\\R", -1)) {
      number++;
      int comment = line.startsWith("#") ? 0 : line.indexOf(" #");
      String[] words = (comment < 0 ? line : line.substring(0, comment)).strip().split("\\s+");
      if (!words[0].isEmpty()) {
        accounts.add(file + ":" + number + ": ", words);
      }
    }
    if (accounts.size() == 0) {
      throw new IllegalArgumentException(
          file + ": names nobody; expected lines ROLE KIND NAME SECRET");
    }
    if (accounts.size() > MAX_ACCOUNTS) {
      throw new IllegalArgumentException(file + ": expected at most " + MAX_ACCOUNTS + " lines");
    }
    return accounts;
  }

  private void add(String location, String[] words) {
    Role role =
        Role.named(words[0])
            .orElseThrow(
                () -> invalid(location, "expected a role, reader, worker or operator, first"));
    String kind = words.length > 1 ? words[1] : "";
    int expected =
        switch (kind) {
          case "token" -> 4;
          case "certificate" -> 3;
          case "anonymous" -> 2;
          default ->
              throw invalid(location, "expected token, certificate or anonymous after the role");
        };
    boolean isLimited = expected > 2 && words[words.length - 1].startsWith(PREFIXES);
    if (words.length != expected + (isLimited ? 1 : 0)) {
      throw invalid(
          location,
          "expected %d words: ROLE %s%s%s%s"
              .formatted(
                  expected,
                  kind,
                  expected > 2 ? " NAME" : "",
                  expected > 3 ? " SECRET" : "",
                  expected > 2 ? ", and optionally prefixes=A,B without spaces" : ""));
    }
    String name = expected > 2 ? words[2] : "";
    var identity =
        new Identity(name, role, kind, isLimited ? prefixes(location, words[expected]) : List.of());
    switch (kind) {
      case "token" -> tokens.add(new Token(tokenHash(location, words[3]), identity));
      case "certificate" -> requireUnique(location, name, certificates.put(name, identity));
      default -> {
        if (role != Role.READER) {
          throw invalid(location, "anonymous can only be a reader");
        }
        anonymous = true;
      }
    }
  }

  private static List<String> prefixes(String location, String word) {
    List<String> prefixes = List.of(word.substring(PREFIXES.length()).split(",", -1));
    if (!prefixes.stream().allMatch(it -> it.matches("[^*\"'\\[\\];]+"))) {
      throw invalid(
          location,
          "expected the beginnings of names, as in prefixes=shop-,shop/: none empty, and without *, quotes, brackets or semicolons");
    }
    return prefixes;
  }

  private static void requireUnique(
      String location, String name, @org.jspecify.annotations.Nullable Object previous) {
    if (previous != null) {
      throw invalid(location, name + " is there twice");
    }
  }

  private static byte[] tokenHash(String location, String secret) {
    if (secret.startsWith(HASH_PREFIX)) {
      String hex = secret.substring(HASH_PREFIX.length());
      if (!hex.matches("[0-9a-fA-F]{64}")) {
        throw invalid(location, "expected 64 hexadecimal digits after " + HASH_PREFIX);
      }
      return HexFormat.of().parseHex(hex);
    }
    if (secret.length() < MIN_TOKEN_LENGTH) {
      throw invalid(
          location, "a token has at least " + MIN_TOKEN_LENGTH + " characters: keygen makes one");
    }
    return sha256(secret);
  }

  private static IllegalArgumentException invalid(String location, String reason) {
    return new IllegalArgumentException(location + reason);
  }

  private int size() {
    return tokens.size() + certificates.size() + (anonymous ? 1 : 0);
  }

  /** Whether clients need credentials. */
  public boolean needed() {
    return needed;
  }

  /** Whether clients without a credential may read. */
  public boolean anonymousMayRead() {
    return anonymous;
  }

  /** Whether some account is limited to prefixes. */
  public boolean hasLimited() {
    return Stream.concat(tokens.stream().map(token -> token.owner), certificates.values().stream())
        .anyMatch(account -> !account.prefixes().isEmpty());
  }

  Optional<Identity> byToken(String token) {
    byte[] hash = sha256(token);
    Identity found = null;
    for (Token candidate : tokens) {
      if (MessageDigest.isEqual(candidate.hash, hash)) {
        found = candidate.owner;
      }
    }
    return Optional.ofNullable(found);
  }

  /** The account of a client whose certificate has these names. */
  Optional<Identity> byCertificate(List<String> names) {
    if (names.isEmpty()) {
      return Optional.empty();
    }
    if (anyCertificate) {
      return Optional.of(new Identity(names.getFirst(), Role.OPERATOR, "certificate"));
    }
    return names.stream().filter(certificates::containsKey).findFirst().map(certificates::get);
  }

  /** For the log. */
  @Override
  public String toString() {
    return needed
        ? "%d tokens, %d names of certificates%s%s"
            .formatted(
                tokens.size(),
                certificates.size(),
                anyCertificate ? ", any trusted certificate" : "",
                anonymous ? ", anonymous readers" : "")
        : "no credentials";
  }

  static byte[] sha256(String text) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
