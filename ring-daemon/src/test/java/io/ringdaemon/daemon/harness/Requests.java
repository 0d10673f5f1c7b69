package io.ringdaemon.daemon.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Requests and commands that are repeated only while the cluster can't decide, because its daemons
 * start or elect a leader.
 */
public final class Requests {
  /** Of status 503. Other types, such as that of overload, mean something else. */
  private static final Set<String> UNDECIDED_TYPES = Set.of("about:blank", "/problems/starting");

  /** The counters of the statuses that {@link #isUndecided} accepts, with their route and value. */
  private static final Pattern UNDECIDED_COUNTER =
      Pattern.compile(
          "(?m)^ring_daemon_http_requests_total\\{route=\"(/api/[^\"]*(?=.*\"50[34]\")|/v1/[^\"]*(?=.*\"500\")).*} (\\S+)$");

  /** Workers, candidates, services and Prometheus call these all the time, beside any command. */
  private static final Pattern OF_OTHER_CLIENTS =
      Pattern.compile(
          ".*/((workers|candidates|registrations)/\\{id}|targets/\\{list}|renew|events)");

  private static final Pattern OVERLOAD_COUNTER =
      Pattern.compile("(?m)^ring_daemon_loop_refused_requests_total\\{.*} (\\S+)$");

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private Requests() {}

  /** With status 504 the change may have been made, so it must do no harm to make it twice. */
  public static boolean isUndecided(HttpResponse<String> answer) {
    return switch (answer.statusCode()) {
      case 409 -> typeOf(answer).equals("/problems/no-leader");
      case 500 -> answer.headers().firstValue("Retry-After").isPresent(); // Consul's API
      case 503 -> UNDECIDED_TYPES.contains(typeOf(answer));
      case 504 -> true;
      default -> false;
    };
  }

  private static String typeOf(HttpResponse<String> answer) {
    boolean isProblem =
        answer.headers().firstValue("Content-Type").orElse("").contains("problem+json");
    return isProblem
        ? DaemonProcess.JSON.readTree(answer.body()).path("type").asString()
        : "about:blank";
  }

  /** Returns the first answer that {@linkplain #isUndecided is decided}, whatever its status. */
  public static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return sendWhile(request, Requests::isUndecided);
  }

  private static HttpResponse<String> sendWhile(
      HttpRequest.Builder request, Predicate<HttpResponse<String>> isRefusal) throws Exception {
    HttpRequest patient = request.timeout(Duration.ofMinutes(3)).build();
    return Repeats.whileRefused(
        () -> HTTP.send(patient, HttpResponse.BodyHandlers.ofString()), isRefusal);
  }

  public static HttpResponse<String> send(HttpRequest.Builder to, String method, String body)
      throws Exception {
    return send(json(to, method, body));
  }

  /** Returns the first answer, even an undecided one. */
  public static HttpResponse<String> sendOnce(HttpRequest.Builder to, String method, String body)
      throws Exception {
    return sendWhile(json(to, method, body), any -> false);
  }

  private static HttpRequest.Builder json(HttpRequest.Builder to, String method, String body) {
    return to.header("Accept", "application/json")
        .header("Content-Type", "application/json")
        .method(method, HttpRequest.BodyPublishers.ofString(body));
  }

  /** Sends a request that must succeed, and returns its answer. */
  public static JsonNode succeed(HttpRequest.Builder to, String method, String body)
      throws Exception {
    HttpResponse<String> response = send(to, method, body);
    assertThat(response.statusCode()).as("%s: %s", response, response.body()).isLessThan(300);
    return DaemonProcess.JSON.readTree(response.body());
  }

  /** Runs a command that asks {@code node}: see {@link #run(Callable, Callable)}. */
  public static String run(DaemonProcess node, Callable<String> command) throws Exception {
    return run(
        () ->
            node.ask(node.to("/metrics"))
                .filter(it -> it.statusCode() == 200)
                .map(HttpResponse::body)
                .orElse(""),
        command);
  }

  /**
   * Runs a command, and repeats it if it has failed while its daemon was starting or has counted an
   * undecided answer. An exit code doesn't show the cause of a failure, but the daemon's counters
   * do. A failure during which the daemon has refused a request for overload is never repeated.
   *
   * @param metrics of that daemon; empty while it doesn't answer
   * @param command returns its exit code, a space, and its output
   */
  public static String run(Callable<String> metrics, Callable<String> command) throws Exception {
    record Attempt(String result, boolean isUndecided) {}
    return Repeats.whileRefused(
            () -> {
              String before = metrics.call();
              String result = command.call();
              return new Attempt(
                  result,
                  !result.startsWith("0 ")
                      && (before.isEmpty() || wasUndecided(before, metrics.call())));
            },
            Attempt::isUndecided)
        .result();
  }

  private static boolean wasUndecided(String before, String after) {
    return undecided(after) > undecided(before) && overloaded(after) <= overloaded(before);
  }

  private static double overloaded(String metrics) {
    return OVERLOAD_COUNTER
        .matcher(metrics)
        .results()
        .mapToDouble(it -> Double.parseDouble(it.group(1)))
        .sum();
  }

  private static double undecided(String metrics) {
    return UNDECIDED_COUNTER
        .matcher(metrics)
        .results()
        .filter(it -> !OF_OTHER_CLIENTS.matcher(it.group(1)).matches())
        .mapToDouble(it -> Double.parseDouble(it.group(2)))
        .sum();
  }
}
