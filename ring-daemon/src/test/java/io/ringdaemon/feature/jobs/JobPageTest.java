package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.Gate;
import io.ringdaemon.web.http.PlainHttp;
import io.ringdaemon.whole.LoneDaemon;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class JobPageTest {
  private static final String PAGE = "/jobs?job=ring";

  private final LoneDaemon node = new LoneDaemon();
  private final Site site = node.site();

  @AfterEach
  void close() {
    node.close();
  }

  private void fail(String more, String error) {
    assertThat(site.postJson("/api/v1/jobs/ring/begin?every=1d" + more, "").status())
        .isEqualTo(200);
    site.postJson("/api/v1/jobs/ring/end?exit_code=7&stderr=" + error, "");
  }

  @Test
  void showsTheLatestErrorAndLinksToEarlierOnes() {
    fail("", "first%20error");
    fail("&now", "%3Cb%3Esecond%20error");

    String page = site.page(PAGE).body();

    assertThat(page)
        .contains("ring is failing.", "Exit code 7.", "&lt;b&gt;second error")
        .doesNotContain("first error");
    String earlier = Pattern.compile("run=\\d+").matcher(page).results().toList().get(1).group();
    assertThat(site.page(PAGE + "&" + earlier).body()).contains("first error");
  }

  @Test
  void aReaderSeesNeitherErrorsNorButtons() {
    fail("", "secret");
    var metrics = new PrometheusMetrics();
    var gate =
        new Gate(
            () -> Accounts.parse("accounts", "reader anonymous"),
            Optional.empty(),
            metrics,
            PlainHttp.TIMERS);

    var answer =
        WebRoutes.of(site.service, metrics, CsrfGuard.anyHost(), gate, PlainHttp.TIMERS)
            .handle(PlainHttp.request("GET", PAGE, Map.of("accept", "text/html"), "", "192.0.2.1"));

    assertThat(TextResponse.of(answer.toCompletableFuture().join()).body())
        .contains("Exit code 7.", "Only operators can see it.")
        .doesNotContain("secret", "<button");
  }

  @Test
  void pausesAndShowsSkippedTurnsAndLeadsToTheListAfterARemoval() {
    fail("", "");
    assertThat(site.form(PAGE, "job", "ring", "action", "pause").status()).isEqualTo(302);
    site.postJson("/api/v1/jobs/ring/begin?every=1d", "");
    assertThat(site.page(PAGE).body()).contains("ring is paused.", "Skipped", "Resume");

    assertThat(site.page(PAGE + "&ask=remove+ring").body())
        .contains("This deletes the history of ring");
    String next =
        site.form(PAGE, "job", "ring", "action", "remove", "from", "page")
            .headers()
            .get("Location");
    assertThat(site.page("/jobs" + site.page("/jobs" + next).headers().get("Location")).body())
        .contains("The job ring was removed.");
    assertThat(site.page(PAGE).status()).isEqualTo(404);
  }
}
