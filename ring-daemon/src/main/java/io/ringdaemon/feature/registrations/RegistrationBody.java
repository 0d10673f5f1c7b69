package io.ringdaemon.feature.registrations;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.Spread;
import io.ringdaemon.registration.RegistrationRequest;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.HttpProblem;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/** Reads and checks the JSON of a registration. */
final class RegistrationBody {
  static final Duration DEFAULT_TTL = Duration.ofSeconds(10);
  private static final Duration MIN_TTL = Duration.ofSeconds(1);
  private static final Duration MAX_TTL = Duration.ofMinutes(10);
  private static final int MAX_TEXT = 256;
  private static final Pattern INCARNATION = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final Pattern LABEL_NAME = Pattern.compile("[A-Za-z0-9._/-]{1,64}");

  private static final List<String> FIELDS =
      List.of(
          "incarnation",
          "state",
          "address",
          "port",
          "zone",
          "weight",
          "labels",
          "replicas",
          "spread",
          "ttl",
          "failing",
          "registeredAt",
          "process");

  /** What a registration gets if it doesn't say otherwise. */
  record Defaults(String host, String zone) {}

  private final JsonBody body;

  private RegistrationBody(JsonBody body) {
    this.body = body;
  }

  static RegistrationRequest read(
      String ring, String id, String json, Defaults defaults, Instant now) {
    checkNames(ring, id);
    JsonBody body = JsonBody.read(json, FIELDS);
    var reader = new RegistrationBody(body);
    return new RegistrationRequest(
        ring,
        id,
        reader.state(),
        reader.address(defaults.host),
        reader.process(defaults.zone, now),
        Printable.text(
            Passwords.masked(Printable.text(body.text("failing").orElse(""), 2_000, '?')),
            MAX_TEXT,
            '?'),
        body.duration("ttl", MIN_TTL, MAX_TTL).orElse(DEFAULT_TTL),
        body.text("process").map(RegistrationBody::sharedAs).orElse(""));
  }

  static void checkNames(String ring, String id) {
    if (!DaemonConfig.RING.matcher(ring).matches()) {
      throw invalid(
          "name",
          "The name of a ring has 1 to 128 letters, digits, dots, dashes and underscores, and begins and ends with a letter or digit.");
    }
    if (id.isBlank() || !isPlain(id) || id.matches("\\.\\.?")) {
      throw invalid(
          "id",
          "An ID has 1 to %d printable characters, and isn't \".\" or \"..\".".formatted(MAX_TEXT));
    }
  }

  static String incarnation(String text) {
    if (!INCARNATION.matcher(text).matches()) {
      throw invalid(
          "incarnation",
          "Give an \"incarnation\" of 1 to 64 letters, digits, dots, dashes and underscores. Choose it at random when the process starts.");
    }
    return text;
  }

  /** The name of a process that shares its instance. */
  static String sharedAs(String text) {
    if (!INCARNATION.matcher(text).matches()) {
      throw invalid(
          "process",
          "Give a \"process\" of 1 to 64 letters, digits, dots, dashes and underscores. Choose it at random in each process that shares the instance.");
    }
    return text;
  }

  private InstanceState state() {
    String name = body.text("state").orElse("ACTIVE");
    return RegistrationRequest.STATES.stream()
        .filter(state -> state.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() -> body.wrong("state", "JOINING, ACTIVE or LEAVING"));
  }

  /** {@code host:port}, or only the host if there is no port. */
  private String address(String defaultHost) {
    String given = body.text("address").orElse(defaultHost);
    Optional<HostPort> withPort = HostPort.parse(HostPort.address(given));
    String host = withPort.map(HostPort::host).orElseGet(() -> HostPort.host(given));
    if (!HostPort.isHost(host) || host.matches("0\\.0\\.0\\.0|[0:]*:[0:]*")) {
      throw body.wrong("address", "the name or IP address at which other hosts reach the process");
    }
    Optional<Integer> port = body.port();
    if (withPort.filter(it -> it.port() == 0 || it.port() != port.orElse(it.port())).isPresent()) {
      throw body.wrong("address", "a host without a port, and give the port in \"port\"");
    }
    return withPort
        .or(() -> port.map(number -> new HostPort(host, number)))
        .map(HostPort::toString)
        .orElse(host);
  }

  private Registrant process(String defaultZone, Instant now) {
    String zone = body.text("zone").orElse(defaultZone);
    if (!isPlain(zone)) {
      throw body.wrong("zone", "up to %d printable characters".formatted(MAX_TEXT));
    }
    Spread spread =
        Spread.named(body.text("spread").orElse("hosts").toLowerCase(Locale.ROOT))
            .orElseThrow(() -> body.wrong("spread", "hosts, zones or anywhere"));
    try {
      return new Registrant(
          incarnation(body.text("incarnation").orElse("")),
          registeredMillis(now),
          zone,
          body.setting("weight", Registrant.MAX_WEIGHT).orElse(1),
          body.setting("replicas", Registrant.MAX_REPLICAS).orElse(1),
          spread,
          labels(),
          false);
    } catch (IllegalArgumentException tooLarge) { // the numbers are checked already
      throw invalid("labels", String.valueOf(tooLarge.getMessage()));
    }
  }

  /** A date far in the future would win every conflict. */
  private long registeredMillis(Instant now) {
    Optional<String> text = body.text("registeredAt");
    try {
      long millis = text.map(Instant::parse).map(Instant::toEpochMilli).orElse(0L);
      if (text.isEmpty() || (millis > 0 && millis <= DateLimit.millis(now))) {
        return millis;
      }
    } catch (DateTimeException | ArithmeticException notADate) {
      // reported below
    }
    throw body.wrong("registeredAt", "the value of the daemon's last answer");
  }

  private Map<String, String> labels() {
    Map<String, String> labels = new TreeMap<>();
    JsonNode given = body.get("labels");
    if (body.has("labels") && !given.isObject()) {
      throw body.wrong("labels", "an object such as {\"version\": \"7\"}");
    }
    for (Map.Entry<String, JsonNode> label : given.properties()) {
      String name = label.getKey();
      if (!LABEL_NAME.matcher(name).matches()) {
        throw invalid(
            "labels",
            "Invalid label name \"%s\": use 1 to 64 letters, digits, dots, slashes, dashes and underscores."
                .formatted(JsonBody.shown(name)));
      }
      String value = label.getValue().isString() ? label.getValue().asString() : null;
      if (value == null || !Printable.text(value).equals(value)) {
        throw invalid(
            "labels", "The label \"%s\" must be a text of printable characters.".formatted(name));
      }
      labels.put(name, value);
    }
    return labels;
  }

  /** Empty unless {@code text} is a duration or a number of seconds within the limits. */
  static Optional<Duration> ttl(String text) {
    return JsonBody.parseDuration(text, MIN_TTL, MAX_TTL);
  }

  private static boolean isPlain(String text) {
    return Printable.text(text, MAX_TEXT, '?').equals(text);
  }

  private static HttpProblem invalid(String field, String detail) {
    return HttpProblem.invalidParameter(field, detail);
  }
}
