package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.EventStream;
import io.ringdaemon.web.http.Response;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class PageStreamTest {
  private final FakeService service =
      new FakeService()
          .with(Views.ring("default", 3, "a:ACTIVE:1"), "a")
          .with(Views.ring("other", 3, "a:ACTIVE:1"), "a");
  private final Site site = new Site(service);
  private final List<EventStream.Event> heard = new CopyOnWriteArrayList<>();

  @BeforeEach
  void beatOnlyForChanges() {
    service.waitsTimeOut = false;
  }

  private Runnable listen(String target) {
    return listen(target, heard::add);
  }

  private Runnable listen(String target, EventStream.Sink page) {
    Response response = site.begin("GET", target, Map.of(), "").join();
    assertThat(response.headers()).containsEntry("Content-Type", "text/event-stream");
    return ((EventStream) response.body()).open(page);
  }

  private static String mark(String page) {
    return page.replaceAll("(?s).*data-mark=\"([^\"]*)\".*", "$1");
  }

  @Test
  void openPageHearsItsOwnMarkUntilTheRingChanges() {
    listen("/watch?ring=default");
    assertThat(heard.get(0).data()).isEqualTo(mark(site.page("/default/ring").body()));

    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:JOINING:2"), "a");

    assertThat(heard).hasSize(2);
    assertThat(heard.get(1).data())
        .isNotEqualTo(heard.get(0).data())
        .isEqualTo(mark(site.page("/default/ring").body()));

    service.with(Views.ring("default", 3, "a:ACTIVE:1"), "a");
    assertThat(heard).hasSize(3);
  }

  @Test
  void pageOfTheNodeFollowsEveryRingAndTheMembers() {
    listen("/watch");
    assertThat(heard.get(0).data()).isEqualTo(mark(site.page("/").body()));
    String before = PageStream.mark(service.snapshot());

    service.with(Views.ring("other", 3, "a:ACTIVE:1 b:JOINING:2"), "a");
    assertThat(heard).hasSize(2);
    service.members.add(
        new MemberStatus(
            "m", Views.NOW, "", "dead", "", Views.NOW, Views.NOW, "", Build.parse(""), false));
    assertThat(PageStream.mark(service.snapshot())).isNotIn(before, heard.get(1).data());
  }

  @Test
  void whoHasGoneWaitsForNothing() {
    Runnable stop = listen("/watch");
    assertThat(service.waiting()).isEqualTo(2);

    stop.run();

    assertThat(service.waiting()).isZero();
  }

  @Test
  void pageGoesOnHearingWhenAnotherHasGoneAndEachRingIsAwaitedOnce() {
    Runnable stop = listen("/watch", event -> {});
    listen("/watch");
    stop.run();
    heard.clear();

    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:JOINING:2"), "a");

    assertThat(heard).hasSize(1);
    assertThat(service.waiting()).isEqualTo(2);
  }

  @Test
  void pageThatIsOpenedAfterAllHaveGoneHearsOfChanges() {
    listen("/watch").run();
    heard.clear();
    listen("/watch");

    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:JOINING:2"), "a");

    assertThat(heard).hasSize(2);
  }

  @Test
  @Tag("slow")
  void beatsThoughNothingChangesOrNoRingIsKnown() throws InterruptedException {
    service.waitsTimeOut = true;
    CountDownLatch withoutRings = new CountDownLatch(2);
    Runnable stop = new PageStream(new FakeService(), "").open(event -> withoutRings.countDown());
    CountDownLatch twice = new CountDownLatch(2);
    ((EventStream) site.begin("GET", "/watch?ring=default", Map.of(), "").join().body())
        .open(event -> {
          heard.add(event);
          twice.countDown();
        });

    assertThat(twice.await(30, TimeUnit.SECONDS)).isTrue();
    assertThat(heard.get(1)).isEqualTo(heard.get(0));
    assertThat(withoutRings.await(30, TimeUnit.SECONDS)).isTrue();
    stop.run();
  }

  @Test
  void unknownRingIsNotFound() {
    assertThat(site.get("/watch?ring=nope").status()).isEqualTo(404);
  }
}
