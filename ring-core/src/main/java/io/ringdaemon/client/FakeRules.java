package io.ringdaemon.client;

import io.ringdaemon.client.internal.RegistrationRequest;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * What a daemon refuses, so that the fakes refuse it too. Each check throws {@link
 * IllegalArgumentException}. The cases of ring-core/src/test/resources/client/fakes.txt are run
 * against both.
 */
final class FakeRules {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.client");

  private static final Pattern JOB = Pattern.compile("\\w[\\w.@:-]{0,127}");
  private static final Pattern RING = Pattern.compile("\\p{Alnum}([\\w.-]{0,126}\\p{Alnum})?");
  private static final Pattern LABEL = Pattern.compile("[\\w./-]{1,64}");
  private static final Pattern ADDRESS = Pattern.compile("(?i)(https?://)?[\\w.:%\\[\\]-]+/?");
  private static final Pattern ANY_ADDRESS = Pattern.compile("0\\.0\\.0\\.0|[0:]*:[0:]*");
  private static final int MAX_TEXT = 256;
  private static final int MAX_ITEM_BYTES = 200;
  private static final int MAX_DATA_BYTES = 1_024;

  private FakeRules() {}

  /** A fake that has got into a real program must not go unnoticed. */
  static void announce(Class<?> fake, String effect) {
    LOG.log(
        Level.WARNING,
        "%s is a fake for tests, and asks no daemon: each instance of this program %s."
            .formatted(fake.getSimpleName(), effect));
  }

  static void checkJob(String name) {
    require(
        JOB.matcher(name).matches(),
        "name for a job",
        name,
        "1 to 128 letters, digits and _ . @ : -, beginning with a letter, digit or _");
  }

  static void checkItem(String name, String data) {
    require(
        isSegment(name) && name.strip().equals(name) && bytes(name) <= MAX_ITEM_BYTES,
        "item",
        name,
        "1 to 200 bytes of printable characters, without spaces at the ends, and not . or ..");
    require(
        bytes(data) <= MAX_DATA_BYTES && data.indexOf(0) < 0,
        "data of the item",
        name,
        "up to 1 KiB, without the character NUL");
  }

  static void checkInstance(String ring, String id, String zone, Map<String, String> labels) {
    require(
        RING.matcher(ring).matches(),
        "name for a ring",
        ring,
        "1 to 128 letters, digits, dots, dashes and underscores, beginning and ending with a letter or digit");
    require(
        isSegment(id) && isPlain(id), "ID", id, "1 to 256 printable characters, and not . or ..");
    require(isPlain(zone), "zone", zone, "up to 256 printable characters");
    labels.forEach((name, value) ->
        require(
            LABEL.matcher(name).matches() && Printable.text(value).equals(value),
            "label",
            name,
            "a name of 1 to 64 letters, digits and . / - _, and a printable value"));
  }

  static void checkOptions(RegistrationRequest.Options options) {
    String address = options.address().orElse("");
    require(
        address.isEmpty()
            || (ADDRESS.matcher(address.strip()).matches()
                && !ANY_ADDRESS.matcher(address).matches()),
        "address",
        address,
        "the name or IP address at which other hosts reach the process");
    int port = options.port().orElse(1);
    require(port >= 1 && port <= 65_535, "port", port, "a number from 1 to 65535");
    Duration ttl = options.ttl().orElse(Duration.ofSeconds(1));
    require(ttl.toMillis() >= 1_000 && ttl.toMillis() <= 600_000, "ttl", ttl, "1 s to 10 minutes");
  }

  private static boolean isSegment(String text) {
    return !text.isBlank() && !text.matches("\\.\\.?") && Printable.text(text).equals(text);
  }

  private static boolean isPlain(String text) {
    return Printable.text(text, MAX_TEXT, '?').equals(text);
  }

  private static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  private static void require(boolean valid, String what, Object value, String expected) {
    if (!valid) {
      String shown = Printable.text(Passwords.masked(value.toString()), 80, '?');
      throw new IllegalArgumentException(
          "Invalid %s \"%s\": use %s.".formatted(what, shown, expected));
    }
  }
}
