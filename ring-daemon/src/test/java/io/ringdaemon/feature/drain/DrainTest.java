package io.ringdaemon.feature.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneNode;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

public class DrainTest {
  private static final Drain.Applications NO_APPLICATIONS =
      new Drain.Applications(on -> {}, waited -> new Handovers(List.of(), List.of(), List.of()));

  public static Feature feature(LoneNode node) {
    return new Drain(
        node.world,
        List.of(node.member),
        NO_APPLICATIONS,
        Stream::empty,
        Stream::empty,
        List::of,
        on -> CompletableFuture.failedFuture(new IOException("disk full")));
  }

  @Test
  void theLastHostIsDrainedWithWarnings() {
    try (LoneNode node = new LoneNode()) {
      Site site = node.site(new FakeService().with(feature(node)));
      assertThat(site.ask("PUT", "/api/v1/drain", Map.of(), "").body())
          .contains("disk full", "No other instance");
      node.runUntil("it is drained", () -> node.member.ring().liveOwners(0).isEmpty());
      site.service.with(node.member.ring());
      assertThat(site.get("/api/v1/health").body()).contains("Drained for maintenance: self.");
      site.delete("/api/v1/drain");
      node.runUntil("it serves again", () -> !node.member.ring().liveOwners(0).isEmpty());
    }
  }

  @Test
  void bothDrainingAndItsEndAreSavedAlsoAfterAFailure() {
    try (LoneNode node = new LoneNode()) {
      List<Boolean> saved = new CopyOnWriteArrayList<>();
      Drain drain =
          new Drain(
              node.world,
              List.of(node.member),
              NO_APPLICATIONS,
              Stream::empty,
              Stream::empty,
              List::of,
              on -> {
                saved.add(on);
                return saved.size() == 1
                    ? CompletableFuture.failedFuture(new IOException("disk full"))
                    : CompletableFuture.completedFuture(null);
              });
      Site site = node.site(new FakeService().with(drain));
      site.ask("PUT", "/api/v1/drain", Map.of(), "");
      assertThat(site.ask("PUT", "/api/v1/drain", Map.of(), "").body()).doesNotContain("disk full");
      site.delete("/api/v1/drain");
      assertThat(saved).containsExactly(true, true, false);
    }
  }
}
