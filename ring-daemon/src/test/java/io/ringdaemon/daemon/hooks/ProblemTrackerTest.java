package io.ringdaemon.daemon.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.hooks.ProblemTracker.Message;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProblemTrackerTest {
  private ProblemTracker tracker = new ProblemTracker(List.of());
  private boolean isInformed = true;
  private boolean isHidden;

  /** Such as "30 start a": the second, the event, and the subjects. */
  private final List<String> sent = new ArrayList<>();

  private boolean isReachable = true;
  private int second;

  private static List<ProblemReport> reports(boolean isOurs, String... subjects) {
    Finding finding = new Finding(ProblemCode.HOST_DOWN, Level.ALARM, "", "Down.", "", "");
    return Stream.of(subjects).map(it -> new ProblemReport(it, finding, isOurs)).toList();
  }

  private void during(int seconds, String... subjects) {
    during(seconds, reports(true, subjects));
  }

  private void during(int seconds, List<ProblemReport> present) {
    for (int end = second + seconds; second < end; second += 2) {
      tracker.update(present, Duration.ofSeconds(2), isInformed, any -> isHidden);
      tracker.next().filter(any -> isReachable).ifPresent(this::deliver);
    }
  }

  private void deliver(Message message) {
    List<String> subjects = message.problems().stream().map(ProblemReport::subject).toList();
    sent.add(
        second
            + (message.missed() ? " missed " : message.ended() ? " end " : " start ")
            + String.join(",", subjects));
    tracker.onDelivered(message);
  }

  @Test
  void aLastingProblemGivesOneMessageAndItsEndAnother() {
    during(600, "a");
    during(600);
    assertThat(sent).containsExactly("30 start a", "608 end a");
  }

  @Test
  void aWarningThatBecomesCriticalIsAnnouncedOnceMore() {
    for (Level level : List.of(Level.WARNING, Level.ALARM, Level.WARNING, Level.ALARM)) {
      Finding finding = new Finding(ProblemCode.DISK_FAILING, level, "", "Full.", "", "");
      during(60, List.of(new ProblemReport("a", finding, true)));
    }
    during(60);

    assertThat(sent).containsExactly("30 start a", "68 start a", "248 end a");
  }

  @Test
  void workThatFailsInAnotherWayIsAnnouncedOnceMore() {
    for (String kind : List.of("crashing workers", "failing", "failing", "crashing workers")) {
      Finding finding = new Finding(ProblemCode.POOL_FAILING, Level.WARNING, "", "Bad.", "", "");
      during(60, List.of(new ProblemReport("a", finding.ofKind(kind), true)));
    }
    during(60);

    assertThat(sent).containsExactly("30 start a", "60 start a", "248 end a");
  }

  @Test
  void shortProblemsGiveNone() {
    for (int i = 0; i < 10; i++) {
      during(28, "a");
      during(10);
    }
    assertThat(sent).isEmpty();
  }

  @Test
  void shortGapsNeitherHideAProblemNorEndIt() {
    for (int i = 0; i < 100; i++) {
      during(10, "a");
      during(6);
    }
    assertThat(sent).hasSize(1);
  }

  @Test
  void aProblemThatComesAndGoesForHoursGivesThreePairsOfMessages() {
    for (int i = 0; i < 200; i++) {
      during(40, "a");
      during(40);
    }
    assertThat(sent).hasSize(5);
    during(600);
    assertThat(sent).hasSize(6).last().asString().endsWith("end a");
  }

  @Test
  void aFewProblemsGetAMessageEachAndManyShareOne() {
    during(60, "a", "b", "c");
    during(60, "a", "b", "c", "d", "e", "f", "g");
    during(60);
    assertThat(sent)
        .containsExactly(
            "30 start a", "32 start b", "34 start c", "90 start d,e,f,g", "128 end a,b,c,d,e,f,g");
  }

  @Test
  void aStreamOfNewProblemsGivesOneMessageAMinuteAndLosesNone() {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < ProblemTracker.MAX_OF_A_KIND; i++) {
      all.add("h" + i);
      during(4, all.toArray(String[]::new));
    }
    assertThat(sent).hasSizeBetween(10, 6 + 7);
    during(120, all.toArray(String[]::new));
    assertThat(sent.stream().flatMap(it -> Stream.of(it.split(" ", -1)[2].split(",", -1))))
        .containsExactlyElementsOf(all);
  }

  @Test
  void aNewLeaderReportsAProblemAndAFormerOneItsEnd() {
    during(100, reports(false, "a"));
    during(100, "a");
    during(100, reports(false, "a"));
    during(100);
    assertThat(sent).containsExactly("128 start a", "308 end a");
  }

  @Test
  void leadersThatKeepChangingStillReport() {
    for (int i = 0; i < 5; i++) {
      during(10, "a");
      during(20, reports(false, "a"));
    }
    assertThat(sent).hasSize(1);
  }

  @Test
  void aHookThatWasUnreachableHearsOnceOfWhatItHasMissed() {
    during(60, "over");
    isReachable = false;
    during(100, "short", "long");
    during(100, "long");
    isReachable = true;
    during(100, "long");
    assertThat(sent)
        .containsExactly("30 start over", "260 start long", "262 end over", "264 missed short");
  }

  @Test
  void problemsBeyondTheLimitWaitAndDisplaceNoAlarm() {
    List<String> all =
        new ArrayList<>(IntStream.range(1, 5_000).mapToObj("h%d"::formatted).toList());
    during(40, all.toArray(String[]::new));
    all.add(0, "first");
    during(100, all.toArray(String[]::new));
    assertThat(sent).hasSize(1);
    assertThat(sent.get(0).split(",", -1)).hasSize(ProblemTracker.MAX_OF_A_KIND);

    all.remove("h1");
    during(100, all.toArray(String[]::new));
    assertThat(sent.subList(1, sent.size())).containsExactly("148 end h1", "180 start first");
  }

  @Test
  void aProblemThatIsHiddenDoesNotEnd() {
    during(60, "a");
    isHidden = true;
    during(600);
    isHidden = false;
    during(60);
    assertThat(sent).containsExactly("30 start a", "668 end a");
  }

  @Test
  void workThatKeepsStoppingAndRunningAgainIsSoonOnlyReportedAsStopped() {
    Finding failing = new Finding(ProblemCode.JOB_FAILING, Level.WARNING, "", "Bad.", "", "");
    for (int i = 0; i < 20; i++) {
      during(60, List.of(new ProblemReport("a", failing.stoppingWork(), true)));
      during(60, List.of(new ProblemReport("a", failing, true)));
    }
    assertThat(sent)
        .containsExactly("30 start a", "88 start a", "128 start a", "208 start a", "248 start a");
  }

  @Test
  void aRestartedDaemonEndsAnAlarmOnlyWhenItKnowsTheCluster() {
    during(60, "over", "lasting");
    tracker = new ProblemTracker(tracker.open());
    isInformed = false;
    during(600);
    isInformed = true;
    during(100, "lasting");
    assertThat(sent).containsExactly("30 start over", "32 start lasting", "696 end over");
  }
}
