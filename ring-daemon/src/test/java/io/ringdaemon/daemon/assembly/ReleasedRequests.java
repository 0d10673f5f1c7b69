package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Requests in the tests of releases. They are repeated only while no leader decides. */
public final class ReleasedRequests {
  /** How daemons of all releases say so. A busy machine can lose its leader at any time. */
  public static final String NO_LEADER =
      String.join(
          "|",
          "nobody leads now",
          "nobody answered in time",
          "No cluster leader",
          "the leader changed before the result was stored",
          "the leader's votes are overdue",
          "The voters haven't confirmed the leader");

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private ReleasedRequests() {}

  /** Returns the first other answer, whatever its status. */
  public static HttpResponse<String> send(HttpRequest.Builder to, String method, String body)
      throws Exception {
    HttpRequest request =
        to.timeout(Duration.ofMinutes(2))
            .header("Accept", "application/json")
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    return Repeats.whileRefused(
        NO_LEADER,
        () -> HTTP.send(request, HttpResponse.BodyHandlers.ofString()),
        answer -> answer.statusCode() < 400 ? "" : answer.body());
  }

  /** The same for a request that must succeed. */
  public static JsonNode succeed(HttpRequest.Builder to, String method, String body)
      throws Exception {
    HttpResponse<String> response = send(to, method, body);
    assertThat(response.statusCode()).as("%s: %s", response, response.body()).isLessThan(300);
    return JsonMapper.shared().readTree(response.body());
  }
}
