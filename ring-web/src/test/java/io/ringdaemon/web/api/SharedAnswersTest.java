package io.ringdaemon.web.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SharedAnswersTest {
  private final FakeService service =
      new FakeService().with(Views.ring("default", 3, "a:ACTIVE:1"), "a");
  private final Site site = new Site(service);

  private List<Response> afterAChange(String... targets) {
    List<Response> answers = new ArrayList<>();
    String index = site.get("/api/v1/rings/default").headers().get("X-Ring-Index");
    for (String target : targets) {
      var _ = site.begin("GET", target + "index=" + index, Map.of(), "").thenAccept(answers::add);
    }
    assertThat(answers).isEmpty();
    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:ACTIVE:2"), "a");
    return answers;
  }

  private static String text(Response response) {
    return ((Body.Bytes) response.body()).text();
  }

  private Body body(String target) {
    return site.begin("GET", target, Map.of(), "").join().body();
  }

  @Test
  void whoWaitsForTheSameChangeSharesTheAnswer() {
    List<Response> answers =
        afterAChange(
            "/api/v1/rings/default?",
            "/api/v1/rings/default?",
            "/api/v1/rings/default?tokens=true&",
            "/api/v1/rings/default/leader?");

    assertThat(answers).hasSize(4);
    assertThat(answers.get(0).body()).isSameAs(answers.get(1).body());
    assertThat(text(answers.get(0))).contains("\"b\"");
    assertThat(text(answers.get(2))).contains("\"tokens\"");
    assertThat(text(answers.get(3))).contains("\"leaderId\"");
  }

  @Test
  void anAnswerIsMadeAnewWhenOnlyTheLeaderChanges() {
    SharedAnswers<Object> answers = new SharedAnswers<>(RingStatus::ring);
    Object first = answers.of(after(Duration.ZERO), "", status -> new Object());

    service.with(service.view("default").orElseThrow(), "");

    assertThat(answers.of(after(Duration.ZERO), "", status -> new Object())).isNotSameAs(first);
  }

  @Test
  void anAnswerIsMadeAnewAfterSomeSeconds() {
    SharedAnswers<Object> answers = new SharedAnswers<>(RingStatus::ring);
    Object first = answers.of(after(Duration.ZERO), "", status -> new Object());

    assertThat(answers.of(after(Duration.ofSeconds(4)), "", status -> new Object()))
        .isSameAs(first);
    assertThat(answers.of(after(Duration.ofSeconds(6)), "", status -> new Object()))
        .isNotSameAs(first);
  }

  /** The same ring, seen that much later. */
  private RingStatus after(Duration time) {
    RingStatus now = service.ring("default").orElseThrow();
    return new RingStatus(
        now.ring(),
        now.now().plus(time),
        now.leadership(),
        now.leader(),
        now.predecessor(),
        now.voters(),
        now.selfId(),
        now.nodeName(),
        now.restartGrace(),
        now.phase(),
        now.index(),
        now.observePeriod(),
        now.store(),
        now.gossipKey(),
        now.lastContact(),
        now.events(),
        now.problems(),
        now.own(),
        now.usesReplicas());
  }

  @Test
  void whoAsksLaterSharesItToo() {
    String index = site.get("/api/v1/rings/default").headers().get("X-Ring-Index");
    List<Response> answers =
        afterAChange("/api/v1/rings/default?tokens=true&", "/api/v1/rings/default?");
    String late = "/api/v1/rings/default?tokens=true";

    assertThat(body(late + "&index=" + index)).isSameAs(answers.get(0).body());
    assertThat(body(late)).isSameAs(answers.get(0).body());
    assertThat(body("/api/v1/rings/default")).isSameAs(answers.get(1).body());
  }
}
