package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.token.Tokens;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Whatever instances call themselves, pages, JSON and metrics stay what they are. */
final class HostileTextTest {
  private static final Pattern TAG =
      Pattern.compile(
          "<(!DOCTYPE html|/[a-z0-9]+|[a-zA-Z0-9]+(\\s+[a-zA-Z:-]+(=\"[^\"]*+\")?+)*+\\s*/?)>");
  private static final List<String> NAMES =
      List.of(
          "<script>alert(1)</script>",
          "\"><img src=x onerror=alert(1)>",
          "' onmouseover='alert(1)",
          "a\u0000b\u001b[31m\r\nforged_metric 1\n",
          "\u202egpj.exe",
          "</bdi></title><h1>x",
          "${7*7} {{x}} &amp;",
          "\u05d0\u05d1\u05d2",
          "k".repeat(1_024));

  /** Longer than any text that is shown. */
  private static final String LONG = "k".repeat(700);

  private final FakeService service = new FakeService();
  private final Site site;

  HostileTextTest() {
    List<Instance> all = new ArrayList<>();
    for (int i = 0; i < NAMES.size(); i++) {
      String health = i % 2 == 0 ? "dead" : "healthy";
      String zone = i % 3 == 0 ? NAMES.get(i) : "";
      all.add(Views.instance(NAMES.get(i), InstanceState.ACTIVE, Tokens.of(10 + i), zone, health));
    }
    service.with(Views.ring("default", 3, all), NAMES.get(1));
    List<RingStatus.Event> events =
        NAMES.stream()
            .map(name -> new RingStatus.Event(Views.NOW, name, name, "forgotten by " + name))
            .toList();
    RingStatus status = service.rings().get(0);
    service.put(status.ring(), status.leadership(), events, NAMES.get(0));
    for (String name : NAMES) {
      service.members.add(
          new MemberStatus(
              name,
              Views.NOW,
              name,
              "dead",
              name,
              Views.NOW,
              Views.NOW,
              name,
              Build.parse(name),
              false));
      service.keys.add(Views.key(name));
    }
    service.alerts.addAll(NAMES);
    service.notReady.addAll(NAMES);
    List<MessageStatus> messages =
        NAMES.stream()
            .map(name ->
                new MessageStatus(
                    1,
                    Views.NOW,
                    false,
                    name,
                    name,
                    9,
                    List.of(name),
                    List.of(name),
                    () -> "updates in words"))
            .toList();
    service.gossip = Optional.of(new GossipStatus(3, 0.01, 0.2, 1, NAMES.get(0), messages));
    site = new Site(service);
  }

  private static String escaped(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * Every angle bracket is one of a tag of ours, no tag has a handler for an event, and what is
   * shown has no control characters; an id in a form must stay what it is.
   */
  private static void harmless(TextResponse page) {
    String html = page.body();
    if (page.headers().getOrDefault("Content-Type", "").startsWith("text/html")) {
      assertThat(TAG.matcher(html).replaceAll(""))
          .doesNotContain("<")
          .doesNotContain("\u0000", "\u001b", "\u202e")
          .doesNotContain(LONG);
      TAG.matcher(html)
          .results()
          .map(tag -> tag.group().replaceAll("\"[^\"]*\"", ""))
          .forEach(tag -> assertThat(tag).doesNotContain(" on"));
      assertThat(html).doesNotContain("<script>").doesNotContain("<img");
    }
    page.headers().values().forEach(value -> assertThat(value).doesNotContain("\n"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/",
        "/ring",
        "/ring?ask=down",
        "/ring?circle=tokens",
        "/health",
        "/config",
        "/memberlist",
        "/api"
      })
  void pagesEscape(String path) {
    TextResponse page = site.page(path);

    assertThat(page.status()).isEqualTo(200);
    harmless(page);
  }

  @Test
  void questionsAndErrorsEscape() {
    for (String name : NAMES) {
      for (String parameter : List.of("instance", "confirm", "q", "circle=tokens&sort")) {
        harmless(site.page("/ring?" + parameter + "=" + escaped(name)));
      }
      harmless(site.page("/ring?confirm=" + escaped(name + 3)));
      harmless(site.page("/memberlist?viewKey=" + escaped(name)));
      harmless(site.page("/memberlist?viewKey=" + escaped(name + 3)));
      harmless(site.page("/ring?key=" + escaped(name)));
      harmless(site.page("/memberlist?deleteKey=" + escaped(name)));
      harmless(site.page("/" + escaped(name) + "/ring"));
      harmless(site.page("/memberlist?viewMsg=" + escaped(name)));
      harmless(site.form("/ring", "forget", name + "?"));
      harmless(site.form("/ring", "forget", name, "typed", "<script>alert(2)</script>"));
    }
  }

  @Test
  void jsonKeepsEachNameToTheLastCharacter() {
    JsonMapper json = JsonMapper.builder().build();
    List<String> ids = new ArrayList<>();
    JsonNode ring = json.readTree(site.get("/api/v1/rings/default").body());
    ring.path("instances").forEach(one -> ids.add(one.path("id").asString("")));
    assertThat(ids).containsExactlyInAnyOrderElementsOf(NAMES);
    for (String path :
        List.of("/api/v1/rings", "/api/v1/members", "/api/v1/rings/default/events", "/leader")) {
      assertThat(json.readTree(site.get(path).body()).isObject()).as(path).isTrue();
    }
    String dskit = site.ask("GET", "/ring", Map.of("accept", "application/json"), "").body();
    assertThat(json.readTree(dskit).path("shards").size()).isEqualTo(NAMES.size());
    assertThat(dskit).doesNotContain("<");
    for (String name : NAMES) {
      TextResponse one = site.get("/api/v1/rings/default/instances/" + escaped(name));
      assertThat(json.readTree(one.body()).path("id").asString("")).isEqualTo(name);
    }
  }

  @Test
  void metricsStayLinesOfMetrics() {
    assertThat(site.get("/metrics").body().split("\n")) // a carriage return ends no line there
        .allMatch(line -> line.startsWith("#") || line.matches("(?s)[a-z_0-9]+(\\{.*\\})? [^ ]+"))
        .noneMatch(line -> line.startsWith("forged_metric"));
  }
}
