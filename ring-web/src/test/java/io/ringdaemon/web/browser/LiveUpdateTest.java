package io.ringdaemon.web.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.BoundingBox;
import io.ringdaemon.web.ExampleFeature;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.browser.Chromium.Mode;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.PlainHttp;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A click or a key does what the user saw, while the page changes. The feature knows nothing of it.
 */
@Tag("slow")
final class LiveUpdateTest {
  private static Chromium chromium;

  private final ExampleFeature feature = new ExampleFeature();
  private final FakeService service = new FakeService().with(feature);
  private HttpServer server;
  private String base;
  private Page page;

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
    feature.things = List.of("alpha", "beta", "gamma");
    server = PlainHttp.server(new Site(service).router, new PrometheusMetrics());
    var address = server.start("127.0.0.1", 0).toCompletableFuture().get(10, TimeUnit.SECONDS);
    base = "http://127.0.0.1:" + address.getPort();
    chromium.complaints.clear();
  }

  @AfterEach
  void stop() throws Exception {
    assertThat(chromium.complaints).isEmpty();
    page.context().close();
    server.stop().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  private void open(Mode mode, String path) {
    page = chromium.open(mode, base);
    page.navigate(path);
  }

  private Locator row(String name) {
    return page.locator("tbody tr", new Page.LocatorOptions().setHasText(name));
  }

  /** Changes the rows, and waits until the page has them. */
  private void show(String... things) {
    feature.things = List.of(things);
    assertThat(page.locator("tbody th a")).hasText(things);
  }

  private static Finding warning(String text) {
    return Finding.banner(Finding.Level.WARNING, "late", text, "It takes a line.", "");
  }

  /** Once the button takes clicks. */
  private BoundingBox pointAt(Locator button) {
    button.hover();
    return button.boundingBox();
  }

  private void click(BoundingBox box) {
    page.mouse().click(box.x + box.width / 2, box.y + box.height / 2);
  }

  @Test
  void theKeyboardActsOnItsRowAfterTheRowsHaveMoved() {
    open(Mode.WIDE, "/example");
    row("beta").locator("button").focus();

    show("delta", "gamma", "alpha", "beta");
    show("beta", "alpha");
    page.keyboard().press("Enter");

    assertThat(page.locator(".outcome")).containsText("beta was moved.");
    assertThat(feature.changes).containsExactly("move beta");
    assertThat(row("beta")).isFocused();
  }

  @Test
  void theKeyboardActsOnNothingAfterItsRowHasGone() {
    open(Mode.WIDE, "/example");
    row("beta").locator("button").focus();

    show("alpha", "delta", "gamma");

    assertThat(page.locator(":is(button, a):focus")).hasCount(0);
  }

  @Test
  void theRowUnderThePointerStaysThere() {
    feature.findings = Collections.nCopies(3, warning("Something is late."));
    open(Mode.WIDE, "/example");
    BoundingBox box = pointAt(row("beta").locator("button"));

    feature.findings = List.of();
    show("beta", "alpha");
    assertThat(Math.abs(row("beta").locator("button").boundingBox().y - box.y)).isLessThan(2);
    feature.findings = Collections.nCopies(5, warning("Something is late."));
    show("delta", "gamma", "alpha", "beta");
    click(box);

    assertThat(page.locator(".outcome")).containsText("beta was moved.");
    assertThat(Math.abs(row("beta").locator("button").boundingBox().y - box.y)).isLessThan(2);
  }

  /** The animation is paused, so the test doesn't depend on how fast the machine is. */
  @Test
  void aButtonThatHasJustAppearedTakesNoClick() {
    open(Mode.WIDE, "/example");
    BoundingBox box = pointAt(row("beta").locator("button"));
    page.evaluate(
        "document.styleSheets[0].insertRule('button { animation-play-state: paused !important }')");

    show("alpha", "delta", "gamma");

    assertThat(Math.abs(row("delta").locator("button").boundingBox().y - box.y)).isLessThan(2);
    click(box);
    show("alpha");
    assertThat(feature.changes).isEmpty();
  }

  @Test
  void selectedTextOutlivesAnUpdate() {
    open(Mode.WIDE, "/example");
    row("beta").locator("th").selectText();
    Object selected = page.evaluate("String(getSelection())");

    show("beta", "gamma", "alpha");

    assertThat(page.evaluate("String(getSelection())"))
        .isEqualTo(selected)
        .asString()
        .contains("beta");
  }

  @ParameterizedTest
  @EnumSource(names = {"WIDE", "PHONE", "NO_SCRIPT"})
  void whatDestroysAsksFirstAndSaysWhatHappened(Mode mode) {
    open(mode, "/example?thing=first&q=eta");
    row("beta").getByText("Remove").click();

    assertThat(page.locator("h1")).hasText("Remove beta?");
    assertThat(page.locator(".verdict")).containsText("beta is lost.");
    page.waitForLoadState();
    assertThat(chromium.faults(mode, page)).isEmpty();
    assertThat(feature.changes).isEmpty();
    page.locator("button.danger").click();

    assertThat(page.locator(".outcome")).containsText("beta was removed.");
    assertThat(page.locator("#q")).hasValue("eta");
    assertThat(feature.changes).containsExactly("remove beta");
    page.goBack();
    assertThat(page.locator(".outcome")).containsText("no longer exists");
  }

  @Test
  void forgetByKeyboardStaysWithItsInstance() {
    service.with(
        Views.ring("few", 3, "one:ACTIVE:1 two:ACTIVE:2::dead six:ACTIVE:3 ten:ACTIVE:4"), "one");
    open(Mode.WIDE, "/few/ring");
    page.locator(".verdict button").focus();

    service.with(
        Views.ring("few", 3, "one:ACTIVE:1 two:ACTIVE:2 six:ACTIVE:3::dead ten:ACTIVE:4"), "one");

    assertThat(page.locator(".verdict button")).hasText("Forget six");
    assertThat(page.locator("button:focus")).hasCount(0);
  }

  @Test
  void theKeyboardStaysNearThroughAQuestion() {
    open(Mode.WIDE, "/example?thing=first");
    row("beta").getByText("Remove").press("Enter");

    assertThat(page.locator("h1:focus")).hasText("Remove beta?");
    page.waitForLoadState();
    page.keyboard().press("Tab");
    assertThat(page.locator("button.danger")).isFocused();
    page.keyboard().press("Enter");

    assertThat(page.locator(".outcome")).containsText("beta was removed.");
    assertThat(page.locator("tbody tr:focus")).hasCount(1);
  }
}
