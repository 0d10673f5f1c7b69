package io.ringdaemon.daemon.setup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ringdaemon.daemon.config.SharedOptions;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.text.UnicodeText;
import io.ringdaemon.token.HashFunction;
import java.io.IOException;
import java.io.PrintWriter;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Scanner;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * What all hosts of a cluster have in common, secrets included. Its text is described in
 * docs/dev/formats.md, "The join token". Every value is safe to write between quotes in YAML.
 *
 * @param seeds with a store, the daemons that were found there; its text has none
 * @param openPages whether HTTP listens on all addresses
 * @param store empty if gossip keeps the ring
 */
public record JoinToken(
    String label,
    Secrets secrets,
    List<String> seeds,
    RingOptions ring,
    boolean openPages,
    Optional<ClusterStore> store) {
  static final String PREFIX = "ring1-";

  /** Fits the line of a terminal. */
  static final int MAX_LENGTH = 4000;

  /** Fields beyond this many characters go into further lines, each within {@link #MAX_LENGTH}. */
  private static final int FIELDS_PER_LINE = 2900;

  /** Begins the fields of a token that has several lines. */
  private static final Pattern LINES = Pattern.compile("lines=([1-9]\\d?) ");

  static final int NUM_TOKENS = 2048;

  private static final int MAX_INPUT = 64 << 10;
  private static final int MAX_SEEDS = 20;
  private static final int VOTERS = 3;
  private static final int CHECKSUM_LENGTH = 8;
  private static final String ADDRESS = "[\\w.:+\\[\\]-]{1,255}";
  private static final String SECRET = "[!-~]{16,255}";

  /** The key of gossip, and the tokens of the two accounts. */
  record Secrets(String key, String operator, String worker) {
    Secrets {
      require("gossip key", key.matches("[A-Za-z0-9+/=]{22,44}"));
      require("gossip key", List.of(16, 24, 32).contains(Base64.getDecoder().decode(key).length));
      require("operator's token", operator.matches(SECRET));
      require("worker's token", worker.matches(SECRET));
    }

    /**
     * The token of a third account, which only reads. It follows from the worker's, so all hosts
     * have the same, and a rotation replaces it. It doesn't reveal the worker's.
     */
    String reader() {
      return SetupFiles.sha256("reader " + worker);
    }

    static Secrets generate() {
      var random = new SecureRandom();
      return new Secrets(
          KeyRing.generate(256, random),
          KeyRing.generate(192, random),
          KeyRing.generate(192, random));
    }

    @Override
    public String toString() {
      return "<hidden>";
    }
  }

  /** The options of the ring {@code default} on which all hosts should agree. */
  record RingOptions(
      HashFunction keyHash, int numTokens, int replicationFactor, List<String> voters) {
    RingOptions {
      require("voters", voters.stream().allMatch(voter -> voter.matches(ADDRESS)));
    }
  }

  public JoinToken {
    require("cluster label", label.matches("[\\w.-]{1,255}"));
    require("seeds", store.isPresent() || !seeds.isEmpty());
    require("seeds", seeds.stream().allMatch(seed -> seed.matches(ADDRESS)));
    seeds = seeds.stream().limit(MAX_SEEDS).toList();
  }

  static void require(String what, boolean valid) {
    if (!valid) {
      throw new IllegalArgumentException("invalid " + what);
    }
  }

  /** A new cluster of these hosts. */
  static JoinToken create(List<String> hosts, boolean openPages) {
    return create(newLabel(), Secrets.generate(), hosts, openPages);
  }

  /** A new cluster in this store. */
  static JoinToken create(ClusterStore store, boolean openPages) {
    return create(newLabel(), Secrets.generate(), store, openPages);
  }

  static JoinToken create(String label, Secrets secrets, ClusterStore store, boolean openPages) {
    var ring = new RingOptions(HashFunction.MIXED, ClusterStore.NUM_TOKENS, 3, List.of());
    return new JoinToken(label, secrets, List.of(), ring, openPages, Optional.of(store));
  }

  /** The first three hosts vote, if there are so many. */
  static JoinToken create(String label, Secrets secrets, List<String> hosts, boolean openPages) {
    return new JoinToken(
        label,
        secrets,
        hosts,
        new RingOptions(
            HashFunction.MIXED,
            NUM_TOKENS,
            3,
            hosts.size() < VOTERS ? List.of() : hosts.subList(0, VOTERS)),
        openPages,
        Optional.empty());
  }

  private static String newLabel() {
    return "ring-" + HexFormat.of().toHexDigits(new SecureRandom().nextLong());
  }

  JoinToken withSecrets(Secrets other) {
    return new JoinToken(label, other, seeds, ring, openPages, store);
  }

  JoinToken withStore(ClusterStore other) {
    return new JoinToken(label, secrets, seeds, ring, openPages, Optional.of(other));
  }

  JoinToken withOpenPages(boolean open) {
    return new JoinToken(label, secrets, seeds, ring, open, store);
  }

  JoinToken withSeeds(List<String> hosts) {
    return new JoinToken(label, secrets, hosts, ring, openPages, store);
  }

  /** With these hosts among the seeds. If there are too many, the last other seeds give way. */
  JoinToken withSeedsIncluding(List<String> hosts) {
    List<String> all =
        new ArrayList<>(Stream.concat(seeds.stream(), hosts.stream()).distinct().toList());
    for (int i = all.size() - 1; i >= 0 && all.size() > MAX_SEEDS; i--) {
      if (!hosts.contains(all.get(i))) {
        all.remove(i);
      }
    }
    return withSeeds(all);
  }

  JoinToken with(SharedOptions shared) {
    var options =
        new RingOptions(
            shared.keyHash(), ring.numTokens, shared.replicationFactor(), shared.voters());
    return new JoinToken(label, secrets, seeds, options, openPages, store);
  }

  SharedOptions shared() {
    return new SharedOptions(ring.keyHash, ring.replicationFactor, ring.voters);
  }

  /** Asks for a token at the terminal, or reads it from standard input. */
  static JoinToken ask(PrintWriter err) {
    Optional<String> typed = Prompt.secret("Token (not shown): ").map(String::new);
    if (typed.isPresent()) {
      return parse(typed.get(), () -> Prompt.secret("Its next line: ").map(String::new).orElse(""));
    }
    if (Prompt.errorsGoToTerminal()) {
      err.println("Reading the token from standard input.");
      err.flush();
    }
    var input = new Scanner(new UnicodeText(System.in));
    return parse(nextLine(input), () -> nextLine(input));
  }

  /** Skips other lines, so that all that the first host has printed can be passed on. */
  private static String nextLine(Scanner input) {
    String line = "(?m)^\\h*" + PREFIX + "\\S*\\h*$";
    String found = input.findWithinHorizon(line, MAX_INPUT);
    IOException unread = input.ioException();
    if (found == null && unread != null) {
      throw new CommandFailure(
          ExitCode.USAGE, "Can't read the token: " + unread.getMessage() + ".");
    }
    return Objects.requireNonNullElse(found, "");
  }

  /** One line, or several if it has certificates. With a store it has no seeds. */
  String text() {
    String fields = String.join(" ", fields());
    if (store.isEmpty() || fields.length() <= FIELDS_PER_LINE) {
      return wrap(fields);
    }
    List<String> parts = new ArrayList<>();
    for (int at = 0; at < fields.length(); at += FIELDS_PER_LINE) {
      parts.add(fields.substring(at, Math.min(fields.length(), at + FIELDS_PER_LINE)));
    }
    parts.set(0, "lines=" + parts.size() + " " + parts.getFirst());
    return String.join("\n", parts.stream().map(JoinToken::wrap).toList());
  }

  private List<String> fields() {
    List<String> fields =
        new ArrayList<>(
            List.of(
                "label=" + label,
                "key=" + secrets.key,
                "operator=" + secrets.operator,
                "worker=" + secrets.worker,
                "seeds=" + (store.isPresent() ? "" : String.join(",", seeds)),
                "voters=" + String.join(",", ring.voters),
                "hash=" + ring.keyHash,
                "tokens=" + ring.numTokens,
                "replicas=" + ring.replicationFactor,
                "pages=" + openPages));
    store.ifPresent(it -> fields.addAll(it.fields()));
    return fields;
  }

  /** Encodes the fields of a token, and adds prefix and checksum. */
  public static String wrap(String fields) {
    String body =
        PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(fields.getBytes(US_ASCII));
    return body + checksum(body);
  }

  private static String checksum(String body) {
    var crc = new CRC32();
    crc.update(body.getBytes(US_ASCII));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /** Fails with a {@link CommandFailure} that shows nothing of {@code text}. */
  public static JoinToken parse(String text) {
    Iterator<String> lines = text.lines().iterator();
    Supplier<String> next = () -> lines.hasNext() ? lines.next() : "";
    return parse(next.get(), next);
  }

  private static JoinToken parse(String first, Supplier<String> further) {
    try {
      var fields = new StringBuilder(unwrap(first.strip()));
      Matcher lines = LINES.matcher(fields.toString());
      int count = lines.lookingAt() ? Integer.parseInt(lines.group(1)) : 1;
      for (int read = 1; read < count; read++) {
        String line = further.get().strip();
        if (!line.startsWith(PREFIX)) {
          throw refused("The token is cut: it has " + count + " lines. Copy all of them.");
        }
        fields.append(unwrap(line));
      }
      return of(fields.toString());
    } catch (IllegalArgumentException invalid) {
      throw refused("The token is damaged, or needs a later version of ring-daemon.");
    }
  }

  private static String unwrap(String text) {
    if (!text.startsWith(PREFIX)) {
      throw refused("No join token was given: it is one line that begins with \"" + PREFIX + "\".");
    }
    int end = text.length() - CHECKSUM_LENGTH;
    if (end < PREFIX.length()
        || text.length() > MAX_LENGTH
        || !text.endsWith(checksum(text.substring(0, end)))) {
      throw refused("The token is cut or damaged. Copy all of it, as one line.");
    }
    return new String(
        Base64.getUrlDecoder().decode(text.substring(PREFIX.length(), end)), US_ASCII);
  }

  private static JoinToken of(String text) {
    Map<String, String> fields = new HashMap<>();
    for (String field : text.split(" ", -1)) {
      String[] pair = field.split("=", 2);
      fields.put(pair[0], pair.length > 1 ? pair[1] : "");
    }
    return new JoinToken(
        fields.getOrDefault("label", ""),
        new Secrets(
            fields.getOrDefault("key", ""),
            fields.getOrDefault("operator", ""),
            fields.getOrDefault("worker", "")),
        list(fields.getOrDefault("seeds", "")),
        new RingOptions(
            HashFunction.named(fields.getOrDefault("hash", ""))
                .orElseThrow(IllegalArgumentException::new),
            Integer.parseInt(fields.getOrDefault("tokens", "")),
            Integer.parseInt(fields.getOrDefault("replicas", "")),
            list(fields.getOrDefault("voters", ""))),
        "true".equals(fields.get("pages")),
        fields.containsKey("store")
            ? Optional.of(ClusterStore.ofFields(fields))
            : Optional.empty());
  }

  private static List<String> list(String text) {
    return text.isEmpty() ? List.of() : List.of(text.split(",", -1));
  }

  private static CommandFailure refused(String why) {
    return new CommandFailure(
        ExitCode.USAGE, why + " On a host of the cluster, run: ring-daemon init --print-token");
  }
}
