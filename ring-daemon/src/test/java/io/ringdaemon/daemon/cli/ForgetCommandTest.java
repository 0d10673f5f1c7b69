package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.Prompt;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ForgetCommandTest {
  private static final String GOOD = "DELETE /api/v1/rings/default/instances/good";
  private static final String BAD = "DELETE /api/v1/rings/default/instances/bad";

  private final FakeDaemon daemon = new FakeDaemon();
  private final List<String> questions = new ArrayList<>();
  private Optional<String> reply = Optional.empty();

  @BeforeEach
  void aRingWithOneHealthyInstance() {
    daemon
        .answer("GET /api/v1/rings", 200, "{'rings':[{'ring':'default'},{'ring':'api'}]}")
        .answer(
            "GET /api/v1/rings/default",
            200,
            "{'instances':[{'id':'good','status':'healthy'},{'id':'bad','status':'down'}]}")
        .answer("GET /api/v1/rings/api", 200, "{'instances':[]}")
        .answer("GET /api/v1/instances/bad/other-rings", 200, "{'rings':[]}")
        .answer("GET /api/v1/instances/good/other-rings", 200, "{'rings':[]}")
        .answer("GET /api/v1/instances/nobody/other-rings", 200, "{'rings':[]}")
        .answer("GET /api/v1/instances/old/other-rings", 200, "{'rings':[]}")
        .answer(GOOD, 200, "{'forgotten':['good']}")
        .answer(BAD, 200, "{'forgotten':['bad']}");
  }

  @AfterEach
  void close() {
    daemon.close();
  }

  @Test
  void anUnhealthyInstanceIsForgottenWithoutAQuestion() {
    assertThat(forget("default", "bad"))
        .isEqualTo(new Outcome(0, "Forgot bad in the ring \"default\".\n", ""));
    assertThat(questions).isEmpty();
  }

  @Test
  void aHealthyOneIsForgottenAfterYes() {
    reply = Optional.of("y");

    assertThat(forget("default", "good").code()).isZero();
    assertThat(questions)
        .containsExactly("good is healthy and will rejoin immediately. Forget it anyway? [y/N] ");
    assertThat(daemon.requests()).contains(GOOD);
  }

  @Test
  void anyOtherReplyForgetsNothing() {
    reply = Optional.of("");

    assertThat(forget("default", "good", "bad"))
        .isEqualTo(new Outcome(1, "", "ring-daemon: Nothing was forgotten.\n"));
    assertThat(daemon.requests()).doesNotContain(GOOD, BAD);
  }

  @Test
  void withoutATerminalAHealthyOneIsRefusedWithTheHint() {
    assertThat(forget("default", "good"))
        .isEqualTo(
            new Outcome(2, "", "ring-daemon: good is healthy. Use --yes to forget it anyway.\n"));
    assertThat(daemon.requests()).doesNotContain(GOOD);
  }

  @Test
  void yesAsksNothing() {
    assertThat(forget("default", "good", "--yes").code()).isZero();
    assertThat(questions).isEmpty();
  }

  @Test
  void anUnknownInstanceIsNo() {
    assertThat(forget("default", "bad", "nobody"))
        .isEqualTo(
            new Outcome(
                1,
                "Forgot bad in the ring \"default\".\n",
                "ring-daemon: There's no instance \"nobody\". \"ring-daemon ring\" lists them.\n"));
  }

  @Test
  void inAllRingsItNeedsToBeInOne() {
    assertThat(forget("--all-rings", "bad", "-o", "json").out())
        .contains("\"default\"", "\"bad\"", "\"notFound\" : [ ]");
    assertThat(forget("--all-rings", "nobody").err())
        .isEqualTo("ring-daemon: There's no instance \"nobody\" in any ring.\n");
  }

  @Test
  void oneRingThatFailsDoesNotStopTheOthers() {
    daemon.answer("DELETE /api/v1/rings/default/instances/old", 500, "{'detail':'no store'}");
    daemon.answer("DELETE /api/v1/rings/api/instances/old", 200, "{'forgotten':['old']}");

    Outcome outcome = forget("--all-rings", "old");
    assertThat(outcome.code()).isEqualTo(1);
    assertThat(outcome.out()).isEqualTo("Forgot old in the ring \"api\".\n");
    assertThat(outcome.err()).contains("In the ring \"default\": ", "no store");
  }

  @Test
  void allUnhealthyAreForgottenByTheDaemon() {
    daemon.answer(
        "DELETE /api/v1/rings/default/instances?unhealthy=true", 200, "{'forgotten':['bad']}");
    daemon.answer("DELETE /api/v1/rings/api/instances?unhealthy=true", 200, "{'forgotten':[]}");

    assertThat(forget("--all-rings", "--all-unhealthy"))
        .isEqualTo(new Outcome(0, "Forgot bad in the ring \"default\".\n", ""));
    assertThat(forget("api", "--all-unhealthy").out())
        .isEqualTo("Nothing to forget. All instances are healthy.\n");
  }

  @Test
  void allMayBeForgottenByForceOnly() {
    String all = "DELETE /api/v1/rings/api/instances?unhealthy=true";
    daemon.answer(all, 409, "{'detail':'no instance has a fresh heartbeat'}");
    daemon.answer(all + "&force=true", 200, "{'forgotten':['bad']}");

    Outcome refused = forget("api", "--all-unhealthy");
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.err()).contains("no instance has a fresh heartbeat");
    assertThat(forget("api", "--all-unhealthy", "--force").code()).isZero();
    assertThat(forget("api", "bad", "--force").code()).isEqualTo(2);
  }

  @Test
  void theOnlyRingNeedNotBeNamed() {
    try (FakeDaemon small = new FakeDaemon()) {
      small
          .answer("GET /api/v1/rings", 200, "{'rings':[{'ring':'default'}]}")
          .answer("GET /api/v1/rings/default", 200, "{'instances':[]}")
          .answer(BAD, 200, "{'forgotten':['bad']}");

      assertThat(Outcome.of("forget", "bad", "--url=" + small.url()).code()).isZero();
    }
  }

  @Test
  void whatIsMissingIsWrongUsage() {
    assertThat(forget().err()).contains("Name instances, or use --all-unhealthy.");
    assertThat(forget("bad").err()).contains("Name one of the rings: default, api.");
    assertThat(forget("default", "x", "--all-unhealthy").code()).isEqualTo(2);
    assertThat(forget("--all-rings").code()).isEqualTo(2);
  }

  private Outcome forget(String... args) {
    Prompt prompt =
        question -> {
          questions.add(question);
          return reply;
        };
    CommandLine line = Main.configured(new CommandLine(new ForgetCommand(prompt)));
    return Outcome.of(
        line,
        Stream.concat(Stream.of(args), Stream.of("--url=" + daemon.url())).toArray(String[]::new));
  }
}
