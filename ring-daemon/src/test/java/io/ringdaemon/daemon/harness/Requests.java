package io.ringdaemon.daemon.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import tools.jackson.databind.JsonNode;

/** Requests that are repeated only after the refusals named here, in the words of all releases. */
public final class Requests {
  /** An election is under way, or the leader is silent. */
  public static final String NO_LEADER =
      String.join(
          "|",
          "nobody leads now",
          "nobody answered in time",
          "No cluster leader",
          "leadership lost",
          "the leader changed before the result was stored",
          "the leader's votes are overdue",
          "The voters haven't confirmed the leader");

  /** The change may have been made, so it must do no harm to make it twice. */
  public static final String UNANSWERED =
      "the change may or may not be made|isn't visible on this node yet";

  /** What a change meets in a cluster whose daemons start, fail or stand still. */
  public static final String UNDECIDED =
      String.join(
          "|",
          NO_LEADER,
          UNANSWERED,
          "this daemon is starting",
          "hasn't found its cluster",
          "can't tell yet whether the ring",
          "is starting them in the ring",
          "The voter \\S+ doesn't answer about",
          "grants nothing until the store of the ring");

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private Requests() {}

  /** Returns the first answer that isn't {@link #UNDECIDED}, whatever its status. */
  public static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    HttpRequest patient = request.timeout(Duration.ofMinutes(3)).build();
    return Repeats.whileRefused(
        UNDECIDED,
        () -> HTTP.send(patient, HttpResponse.BodyHandlers.ofString()),
        answer -> answer.statusCode() < 400 ? "" : answer.body());
  }

  public static HttpResponse<String> send(HttpRequest.Builder to, String method, String body)
      throws Exception {
    return send(
        to.header("Accept", "application/json")
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body)));
  }

  /** The same for a request that must succeed. */
  public static JsonNode succeed(HttpRequest.Builder to, String method, String body)
      throws Exception {
    HttpResponse<String> response = send(to, method, body);
    assertThat(response.statusCode()).as("%s: %s", response, response.body()).isLessThan(300);
    return DaemonProcess.JSON.readTree(response.body());
  }
}
