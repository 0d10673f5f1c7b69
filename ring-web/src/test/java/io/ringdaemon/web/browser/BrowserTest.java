package io.ringdaemon.web.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.ringdaemon.Sample;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Demo;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.browser.Chromium.Mode;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.Gate;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.PlainHttp;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Every page and action in a real browser; only with the profile {@code browser}. */
@Tag("slow")
final class BrowserTest {
  private static final Map<String, String> PAGES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("overview", "/"),
              Map.entry("ring", "/default/ring"),
              Map.entry("ring-sick", "/sick/ring"),
              Map.entry("ring-tokens", "/few/ring?circle=tokens"),
              Map.entry("ring-alone", "/alone/ring"),
              Map.entry("ring-outage", "/outage/ring"),
              Map.entry("ring-hundred", "/hundred/ring"),
              Map.entry("ring-crowd", "/crowd/ring"),
              Map.entry(
                  "ring-crowd-filtered", "/crowd/ring?zone=a&sort=-share&page=2#instances-title"),
              Map.entry("ring-empty", "/empty/ring"),
              Map.entry("key-owners", "/default/ring?key=hello"),
              Map.entry("key-without-owners", "/few/ring?key=hello&operation=write"),
              Map.entry("instance", "/sick/ring?instance=ring-3"),
              Map.entry("instance-leader", "/default/ring?instance=ring-1"),
              Map.entry("events", "/sick/ring?events=all"),
              Map.entry("forget-living", "/sick/ring?confirm=ring-1"),
              Map.entry("forget-down", "/hundred/ring?ask=down"),
              Map.entry("members", "/memberlist"),
              Map.entry("key", "/memberlist?viewKey=collectors%2Fdefault"),
              Map.entry("delete-key", "/memberlist?deleteKey=collectors%2Fdefault"),
              Map.entry("health", "/health"),
              Map.entry("feature", "/example"),
              Map.entry("feature-item", "/example?thing=first"),
              Map.entry("feature-paged", "/example?thing=first&numbers-page=7"),
              Map.entry("configuration", "/config"),
              Map.entry("api", "/api"),
              Map.entry("manual", "/docs/snapshots.md"),
              Map.entry("not-found", "/nope/ring")));
  private static Chromium chromium;

  private final FakeService service = Demo.service();
  private volatile Accounts accounts = Accounts.NOT_NEEDED;
  private HttpServer server;
  private String base;

  @BeforeAll
  static void launch() {
    PlaywrightAssertions.setDefaultAssertionTimeout(60_000);
    chromium = new Chromium();
  }

  @AfterAll
  static void quit() {
    chromium.close();
  }

  @BeforeEach
  void serve() throws Exception {
    base = "http://127.0.0.1:" + serve(0);
    chromium.complaints.clear();
  }

  private int serve(int port) throws Exception {
    PrometheusMetrics metrics = new PrometheusMetrics();
    server =
        PlainHttp.server(
            WebRoutes.of(
                service,
                metrics,
                CsrfGuard.anyHost(),
                new Gate(() -> accounts, Optional.empty(), metrics, PlainHttp.TIMERS),
                PlainHttp.TIMERS),
            metrics);
    InetSocketAddress address =
        server.start("127.0.0.1", port).toCompletableFuture().get(10, TimeUnit.SECONDS);
    return address.getPort();
  }

  @AfterEach
  void stop() throws Exception {
    server.stop().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  private Page open(Mode mode, String path) {
    Page page = chromium.open(mode, base);
    page.navigate(path);
    return page;
  }

  private List<String> left(String ring) {
    return service.ring(ring).orElseThrow().ring().instances().stream().map(Instance::id).toList();
  }

  @ParameterizedTest
  @EnumSource
  void everyPageIsFitForEverybody(Mode mode) {
    List<String> faults = new ArrayList<>();
    Page page = chromium.open(mode, base);
    int shift = List.of(Mode.values()).indexOf(mode); // so that a sample has every page
    Sample.of(List.copyOf(PAGES.keySet()), 5, shift)
        .forEach(name -> {
          page.navigate(PAGES.get(name));
          Chromium.shoot(page, name + "-" + mode.name().toLowerCase(java.util.Locale.ROOT));
          chromium.faults(mode, page).forEach(fault -> faults.add(name + ": " + fault));
          if (Chromium.width(page) > mode.width) {
            faults.add(name + " is " + Chromium.width(page) + " pixels wide");
          }
        });
    page.context().close();

    assertThat(faults).isEmpty();
    assertThat(chromium.complaints).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"WIDE", "DARK_PHONE"})
  void theManualIsSearchedForCodesAndPastedWarnings(Mode mode) {
    Page page = chromium.open(mode, base);
    List<String> requests = new ArrayList<>();
    page.onRequest(request -> requests.add(request.url()));
    page.navigate("/docs/kubernetes/README.md");
    assertThat(requests).noneMatch(url -> url.endsWith("lunr.js") || url.endsWith("search.json"));

    assertThat(search(page, "<img src=x> leader:* ^~ __proto__ constructor")).isNotEmpty();
    assertThat(page.locator("#results img")).hasCount(0);
    assertThat(search(page, "xyzzy")).isEmpty();
    assertThat(search(page, "tombsto")).anyMatch(title -> title.contains("tombstones"));
    assertThat(search(page, "Ring shop: Voter db-7 at 192.168.4.17:7946 doesn't answer"))
        .startsWith("Runbooks › voter_missing");
    assertThat(search(page, "Ring shop: db-7 is down. It went down at 03:12:44 UTC"))
        .startsWith("Runbooks › host_down");
    Chromium.shoot(page, "search-" + mode);
    assertThat(chromium.faults(mode, page)).isEmpty();
    assertThat(Chromium.width(page)).isLessThanOrEqualTo(mode.width);
    assertThat(search(page, "host_down")).startsWith("Runbooks › host_down");
    assertThat(requests).containsOnlyOnce(base + "/docs/search.json");

    page.locator("#results a").first().click();
    assertThat(page.locator("#host_down")).isInViewport();
    page.goBack();
    assertThat(page.locator("#results a").first()).hasText("Runbooks › host_down");
    assertThat(chromium.complaints).isEmpty();
    page.context().close();
  }

  @Test
  void aSearchThatFailedCanBeRepeated() {
    Page page = chromium.open(Mode.WIDE, base);
    page.route("**/search.json", route -> route.abort());
    page.navigate("/docs/README.md?q=host_down");
    assertThat(page.locator("#results")).containsText("Search again");

    page.unroute("**/search.json");
    assertThat(search(page, "host_down")).isNotEmpty();
    page.context().close();
  }

  /** Returns the titles of the results, once the page shows the query as it was typed. */
  private static List<String> search(Page page, String query) {
    page.getByLabel("Search the manual").fill(query);
    page.keyboard().press("Enter");
    assertThat(page.locator("#results [role=status]")).containsText(query);
    return page.locator("#results a").allTextContents();
  }

  @Test
  void openPageShowsADeathAndItsEndWithoutBeingLoadedAgain() {
    Page page = open(Mode.WIDE, "/default/ring");
    assertThat(page.locator("#live")).hasText("Live");
    page.evaluate("() => window.same = true");

    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3::dead"), "a");

    assertThat(page.locator(".verdict").first()).containsText("c is down.");
    assertThat(page).hasTitle(Pattern.compile("^\\(1 down\\) default"));
    service.with(Views.ring("default", 3, "a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3"), "a");
    assertThat(page.locator(".verdict").first()).containsText("a is the leader");
    assertThat(page.evaluate("() => window.same")).isEqualTo(true);
    page.context().close();
  }

  @Test
  void aFeaturesPageUpdatesItselfAndKeepsWhatIsTyped() {
    Page page = open(Mode.WIDE, "/example?q=first");
    page.locator("#q").fill("sec");
    Locator loads = page.locator(".tiles dd > bdi");

    assertThat(loads).not().hasText(loads.textContent());

    assertThat(page.locator("#q")).hasValue("sec");
    assertThat(page.locator("tbody tr")).hasCount(1);
    page.context().close();
  }

  @Test
  void aSearchAndItsPageOutliveAnUpdate() {
    Page page = open(Mode.WIDE, "/example?thing=first");
    page.locator("#q").fill("odd");
    page.locator("#q").press("Enter");
    page.waitForURL(Pattern.compile("thing=first&q=odd")); // the old page has the next link, too
    page.locator("a[rel=next]").click();
    assertThat(page.locator("#numbers .pages")).containsText("51–100 of 500");
    Locator loads = page.locator(".tiles dd > bdi");

    assertThat(loads).not().hasText(loads.textContent());

    assertThat(page.locator("#numbers tbody th").first()).hasText("n101");
    page.context().close();
  }

  @Test
  void theNavigationIsOneWholeLineWithTwentyRings() {
    for (int i = 0; i < 20; i++) {
      service.with(Views.ring("application-" + i, 1, "a:ACTIVE:1 b:ACTIVE:2::dead"), "a");
    }
    Page page = open(Mode.WIDE, "/health");
    Locator nav = page.locator("header nav");

    assertEquals(1, nav.evaluate("nav => new Set([...nav.children].map(a => a.offsetTop)).size"));
    assertEquals(0, nav.evaluate("nav => nav.scrollWidth - nav.clientWidth"));
    nav.getByText("Rings").click();
    assertThat(page.locator(".card a[href$='/application-19/ring']")).isVisible();
    page.context().close();
  }

  @Test
  void brokenStreamRaisesABarThatGoesWhenTheDaemonIsBack() throws Exception {
    Page page = open(Mode.WIDE, "/default/ring");
    assertThat(page.locator("#live")).hasText("Live");
    Locator bar = page.locator("#stale");
    assertThat(bar).isHidden();

    stop();
    assertThat(bar).containsText("Lost contact with this daemon at");
    assertThat(page.locator("#live")).hasText("Disconnected");
    Chromium.shoot(page, "not-connected");

    serve(Integer.parseInt(base.substring(base.lastIndexOf(':') + 1)));
    assertThat(bar).isHidden(new LocatorAssertions.IsHiddenOptions().setTimeout(60_000));
    page.context().close();
  }

  @Test
  void aPageThatOpensInTheBackgroundHasNoStreamUntilItIsShown() {
    Page page = chromium.open(Mode.WIDE, base);
    page.addInitScript(
        """
        window.inBackground = true;
        Object.defineProperty(document, "hidden", { get: () => window.inBackground });
        window.streams = [];
        window.EventSource = class extends EventSource {
          constructor(url) { super(url); streams.push(this); }
        };
        """);
    page.navigate("/default/ring");
    String open = "streams.filter(it => it.readyState !== EventSource.CLOSED).length";
    String change = "; document.dispatchEvent(new Event('visibilitychange')); " + open;

    assertEquals(0, page.evaluate(open));
    assertEquals(1, page.evaluate("inBackground = false" + change));
    assertEquals(0, page.evaluate("inBackground = true" + change));
    page.context().close();
  }

  @Test
  void whatIsTickedOutlivesAnUpdate() {
    service.with(Views.ring("few", 3, "one:ACTIVE:1 two:ACTIVE:2::dead six:ACTIVE:3::dead"), "one");
    Page page = open(Mode.WIDE, "/few/ring");
    page.getByLabel("Select one", new Page.GetByLabelOptions().setExact(true)).check();

    service.with(
        Views.ring("few", 3, "one:LEAVING:1 two:ACTIVE:2::dead six:ACTIVE:3::dead"), "one");

    assertThat(page.locator("tbody")).containsText("Leaving");
    assertThat(page.getByLabel("Select one", new Page.GetByLabelOptions().setExact(true)))
        .isChecked();
    page.context().close();
  }

  @Test
  void deadOneIsForgottenByOneClickAndEveryNodeIsNamed() {
    for (Mode mode : List.of(Mode.WIDE, Mode.PHONE, Mode.NO_SCRIPT)) {
      service.with(Demo.service().ring("sick").orElseThrow().ring(), "ring-1");
      Page page = open(mode, "/sick/ring");

      page.locator(".verdict button").first().click();

      assertThat(page.locator(".outcome")).containsText("ring-3 was forgotten on both nodes.");
      assertThat(page.locator(".outcome li")).hasCount(2);
      assertThat(left("sick")).as(mode.name()).containsExactly("ring-1", "ring-2");
      page.waitForLoadState(); // the text can be there before the rest and the style sheet
      assertThat(chromium.faults(mode, page)).isEmpty();
      Chromium.shoot(page, "forgotten-" + mode.name().toLowerCase(java.util.Locale.ROOT));
      page.context().close();
    }
  }

  @ParameterizedTest
  @CsvSource({"WIDE, '', 1", "PHONE, reader anonymous, 0", "NO_SCRIPT, reader anonymous, 0"})
  void whoMayOnlyReadSignsInAndForgets(Mode mode, String anonymous, int promptsToRead) {
    String worker = "worker-0123456789";
    String operator = "t9+Zk3v/Xw81qL0cUe5mHs7dRb2nYa4gJp6iOf8TxEw=";
    accounts =
        Accounts.parse(
            "accounts",
            "%s\nworker token cron %s\noperator token admin %s"
                .formatted(anonymous, worker, operator));
    Page page = chromium.open(mode, base);
    Queue<String> typed = new ArrayDeque<>(List.of(worker, "a-wrong-token", operator));
    Chromium.answerPrompts(page, typed);
    page.navigate("/sick/ring");
    assertThat(typed).hasSize(3 - promptsToRead);
    assertThat(page.locator("button.danger")).hasCount(0);
    assertThat(chromium.faults(mode, page)).isEmpty();
    assertThat(Chromium.width(page)).isLessThanOrEqualTo(mode.width);
    Chromium.shoot(page, "read-only-" + mode.name().toLowerCase(java.util.Locale.ROOT));

    page.getByText("Sign in to forget ring-3").click();
    assertThat(page.locator("footer")).containsText("Signed in as admin (operator)");
    assertThat(page).hasURL(base + "/sick/ring");
    assertThat(page.locator("#live")).containsText(mode.scripts ? "Live" : "As of");
    page.locator(".verdict button").first().click();

    assertThat(page.locator(".outcome")).containsText("ring-3 was forgotten on both nodes.");
    assertThat(service.actors).singleElement().asString().startsWith("admin (operator)");
    assertThat(typed).isEmpty();
    page.navigate("/example");
    assertThat(page.locator("footer")).containsText("Signed in as admin (operator)");
    page.context().close();
  }

  @Test
  void livingOneIsForgottenOnlyWhenItsIdIsTyped() {
    for (Mode mode : List.of(Mode.WIDE, Mode.NO_SCRIPT)) {
      service.with(Demo.service().ring("sick").orElseThrow().ring(), "ring-1");
      Page page = open(mode, "/sick/ring?confirm=ring-2");

      page.locator("#typed").fill("ring-1");
      page.locator("button.danger").click();
      assertThat(page.locator(".wrong")).containsText("Nothing was changed");
      assertThat(left("sick")).hasSize(3);

      page.locator("#typed").fill("ring-2");
      page.locator("button.danger").click();
      assertThat(page.locator(".outcome")).containsText("ring-2 was forgotten.");
      page.context().close();
    }
  }

  @Test
  void severalAreSelectedAndForgottenByKeyboardAlone() {
    Page page = open(Mode.WIDE, "/hundred/ring?status=problems");
    page.locator("input[data-all]").focus();
    page.keyboard().press("Space");
    assertThat(page.locator("input[name=select]:checked")).hasCount(3);
    page.getByText("Forget selected…").focus();
    page.keyboard().press("Enter");

    assertThat(page.locator("h1")).containsText("Forget 3 instances?");
    assertThat(page.locator(".verdict")).containsText("1 of these 3 is still running.");
    page.locator("#typed").focus();
    page.keyboard().type("3");
    page.keyboard().press("Enter");

    assertThat(page.locator(".outcome")).containsText("forgotten on both nodes");
    assertThat(left("hundred")).hasSize(97);
    page.context().close();
  }

  @Test
  void allThatAreDownAreForgottenAfterAPageThatSaysWhatHappens() {
    Page page = open(Mode.WIDE, "/crowd/ring");
    page.locator(".verdict a.danger").click();
    assertThat(page.locator(".verdict")).containsText("Both are down.");
    page.locator("button.danger").click();

    assertThat(page.locator(".outcome")).containsText("forgotten on both nodes");
    assertThat(left("crowd")).hasSize(1998);
    page.context().close();
  }

  @Test
  void keyIsPastedAndEnterNamesItsOwners() {
    for (Mode mode : List.of(Mode.WIDE, Mode.NO_SCRIPT)) {
      Page page = open(mode, "/default/ring");
      page.locator("#key").fill("hello");
      page.locator("#key").press("Enter");

      assertThat(page.locator(".owners li")).hasCount(3);
      assertThat(page.locator(".answer")).containsText("1335831723");
      assertThat(page.locator(".circle .faded")).hasCount(2);
      page.context().close();
    }
  }

  @Test
  void tableIsFilteredAndSortedByItsAddress() {
    for (Mode mode : List.of(Mode.WIDE, Mode.NO_SCRIPT)) {
      Page page = open(mode, "/crowd/ring");
      page.locator("#q").fill("pod-19");
      page.locator("#zone").selectOption("a");
      page.locator(".filter button").click();
      page.waitForURL(Pattern.compile("q=pod-19")); // the old page has the next link, too
      page.locator("th[scope=col] a", new Page.LocatorOptions().setHasText("Share")).click();

      assertThat(page).hasURL(Pattern.compile("q=pod-19.*zone=a.*sort=-share"));
      assertThat(page.locator("th[aria-sort=descending]")).containsText("Share");
      assertThat(page.locator(".instances tbody tr")).hasCount(33);
      page.context().close();
    }
  }

  @Test
  void healthLeadsToWhatIsWrong() {
    Page page = open(Mode.WIDE, "/");
    page.locator("nav a[href$='/health']").click();
    assertThat(page.locator("main")).containsText("ring-3 is down.");
    page.locator("h2 a", new Page.LocatorOptions().setHasText("Ring sick")).click();
    assertThat(page).hasURL(base + "/sick/ring");
    page.context().close();
  }

  @ParameterizedTest
  @EnumSource(names = {"WIDE", "PHONE"})
  void theButtonsOfAnInstanceSayWhatTheyDoAndWhatTheyHaveDone(Mode mode) {
    Page page = open(mode, "/default/ring?instance=ring-1");
    assertThat(page.getByText("Another instance takes the lead.")).isVisible();

    page.getByText("Make read-only").press("Enter");
    assertThat(page.locator(".outcome")).containsText("ring-1 is read-only now.");
    assertThat(page.locator("form:has(button[name=readOnly])")).isFocused();

    page.getByText("Step down", new Page.GetByTextOptions().setExact(true)).press("Enter");
    assertThat(page.locator(".outcome")).containsText("ring-1 was asked to step down.");
    assertThat(page.locator("main :focus")).hasCount(1);
    Ring ring = service.ring("default").orElseThrow().ring();
    service.with(ring, "ring-2");
    assertThat(page.locator(".outcome")).containsText("ring-2 is the leader now.");
    Chromium.shoot(page, "stepped-down-" + mode);
    page.context().close();
  }
}
