package io.ringdaemon.daemon.process;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Gives the command of {@code job} or {@code lead} the environment, signal handling and argument
 * bytes that its caller gave to ring-daemon. Shells and Java change all three.
 *
 * <p>caller-state.sh saves each variable as {@code RING_DAEMON_ENV_n=NAME=VALUE}, and the blocked
 * and ignored signals in {@code RING_DAEMON_SIGNALS}. GNU {@code env} restores them as the last
 * step before the command. It expands the variables itself, because any user can read its
 * arguments.
 */
public final class CallerState {
  private static final String BYTES = ProcessGroup.script(CallerState.class, "bytes.sh");
  private static final String SAVED = "RING_DAEMON_ENV_";

  /** The references to all variables are one argument, which Linux limits to 128 KiB. */
  private static final int MAX_REFERENCES = 127 << 10;

  private CallerState() {}

  /**
   * A command line that runs {@code command} in that state, with {@code added} variables. It names
   * them without their values, so they must be in its own environment.
   */
  public static List<String> restoring(List<String> command, Map<String, String> added) {
    List<String> line = new ArrayList<>();
    String references = references();
    if (!references.isEmpty() && references.length() <= MAX_REFERENCES) {
      line.add("env");
      line.addAll(signalOptions());
      String own =
          added.keySet().stream()
              .map(name -> " " + name + "=${" + name + "}")
              .collect(Collectors.joining());
      line.addAll(List.of("-i", "-S", "--" + references + own));
      if (command.get(0).contains("=")) { // env would take it for a variable
        line.addAll(List.of("nice", "-n", "0", "--"));
      }
    }
    line.addAll(command);
    return command.stream().anyMatch(word -> word.contains("\uFFFD")) ? withBytes(line) : line;
  }

  private static String references() {
    StringBuilder references = new StringBuilder();
    for (int n = 1; System.getenv(SAVED + n) != null; n++) {
      if (System.getenv(SAVED + n).indexOf('=') > 0) { // env would run any other entry
        references.append(" ${").append(SAVED).append(n).append('}');
      }
    }
    return references.toString();
  }

  private static List<String> signalOptions() {
    List<String> masks = System.getenv().getOrDefault("RING_DAEMON_SIGNALS", "").lines().toList();
    if (masks.size() != 2) {
      return List.of();
    }
    return List.of(
        "--default-signal",
        "--block-signal=" + signals(masks.get(0)),
        "--ignore-signal=" + signals(masks.get(1)));
  }

  /** The numbers in a mask of /proc/PID/status, without those that libc uses itself. */
  private static String signals(String mask) {
    long bits = Long.parseUnsignedLong(mask.substring(mask.length() - 8), 16);
    return IntStream.rangeClosed(1, 31)
        .filter(number -> (bits >> (number - 1) & 1) != 0)
        .mapToObj(Integer::toString)
        .collect(Collectors.joining(","));
  }

  /** Java has put U+FFFD in place of bytes that it can't decode. The kernel still has them. */
  private static List<String> withBytes(List<String> line) {
    Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    String[] given;
    try {
      given =
          Files.readString(Path.of("/proc/self/cmdline"), StandardCharsets.ISO_8859_1)
              .split("\0", -1);
    } catch (IOException noProc) {
      return line;
    }
    List<String> escaped = new ArrayList<>();
    int next = given.length - 1;
    for (int i = line.size() - 1; i >= 0; i--) { // the command is at the end of both
      String word = line.get(i);
      byte[] bytes = word.getBytes(charset);
      while (word.contains("\uFFFD") && next >= 0) {
        byte[] candidate = given[next--].getBytes(StandardCharsets.ISO_8859_1);
        if (new String(candidate, charset).equals(word)) {
          bytes = candidate;
          break;
        }
      }
      escaped.add(0, escape(bytes));
    }
    escaped.addAll(0, List.of("sh", "-c", BYTES, "bytes"));
    return escaped;
  }

  private static String escape(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte b : bytes) {
      text.append(b < 0 || b == '\\' ? "\\0" + Integer.toOctalString(b & 0xff) : "" + (char) b);
    }
    return text.toString();
  }
}
