package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BuildTest {
  private static final String ANNOUNCED = "0.2.0-rc.1+level.7.committed.1798537637";

  @Test
  void whatIsAnnouncedIsReadBack() {
    Build dated =
        new Build(
            "0.2.0-rc.1", Optional.of(7L), Optional.of(Instant.parse("2026-12-29T09:47:17Z")));
    assertThat(dated.announced()).isEqualTo(ANNOUNCED);
    assertThat(Build.parse(ANNOUNCED)).isEqualTo(dated);
    assertThat(Build.parse(ANNOUNCED + ".later.1")).isEqualTo(dated);

    Build withoutGit = new Build("dev", Optional.of(12L), Optional.empty());
    assertThat(Build.parse(withoutGit.announced())).isEqualTo(withoutGit);
    assertThat(withoutGit.details()).isEqualTo("protocol level 12");
  }

  @Test
  void anyOtherTextIsOnlyAVersion() {
    for (String text : List.of("", "0.1.0-SNAPSHOT", "1+level.", "1+level." + "9".repeat(30))) {
      assertThat(Build.parse(text)).isEqualTo(new Build(text, Optional.empty(), Optional.empty()));
    }
  }

  @Test
  void thePageAndTheApiShowAMembersLevelAndDate() {
    FakeService service = new FakeService();
    service.members.add(
        new MemberStatus(
            "m",
            Views.NOW,
            "",
            "alive",
            "",
            Views.NOW,
            Views.NOW,
            "",
            Build.parse(ANNOUNCED),
            false));
    Site site = new Site(service);
    assertThat(site.page("/memberlist").body())
        .contains("protocol level 7, committed 2026-12-29T09:47:17Z");
    assertThat(site.get("/api/v1/members").body())
        .contains(
            "\"version\":\"0.2.0-rc.1\"",
            "\"protocolLevel\":7,\"committedAt\":\"2026-12-29T09:47:17Z\"");
  }
}
