package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.model.InstanceDesc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

class RingTemplateTest {
  private static String render(RingTemplate template, int second, String... ids) {
    return template.render(ring(ids), "", second * 1_000_000_000L);
  }

  private static ObjectNode ring(String... ids) {
    ObjectNode ring = JsonTree.NODES.objectNode().put("ring", "r").put("replicationFactor", 3);
    for (String id : ids) {
      ring.withArrayProperty("instances")
          .addObject()
          .put("id", id)
          .put("address", id.charAt(0) + ":80")
          .put("state", "ACTIVE")
          .put("status", "healthy")
          .putNull("zone");
    }
    return ring;
  }

  @Test
  void anInstanceThatBlinksChangesNothingAndDelaysNoOther() {
    RingTemplate template = new RingTemplate("thanos", Duration.ofSeconds(10), Optional.of(2));
    String all = render(template, 0, "a", "b", "c");
    assertThat(render(template, 1, "a")).isEqualTo(all);
    assertThat(render(template, 10, "a", "b")).isEqualTo(all);
    assertThat(render(template, 11, "a"))
        .isEqualTo("[{\"hashring\": \"r\", \"endpoints\": [\"a:80\", \"b:80\"]}]\n");
    assertThatThrownBy(() -> render(template, 21, "a")).hasMessageContaining("--min-members is 2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void aProxyFollowsADeployAtOnceAndHoldsOnlyFailures(String name) {
    RingTemplate template = new RingTemplate(name, Duration.ofSeconds(10), Optional.empty());
    render(template, 0, "a", "b", "c");
    ObjectNode ring = ring("a", "b", "c", "d");
    ((ObjectNode) ring.at("/instances/0")).put("state", "LEAVING");
    ((ObjectNode) ring.at("/instances/1"))
        .put("status", "failing")
        .put("reason", InstanceDesc.Origin.DRAINED);
    ((ObjectNode) ring.at("/instances/2")).put("status", "failing");
    ((ObjectNode) ring.at("/instances/3")).putObject("registration").put("weight", 8);
    assertThat(template.render(ring, "", 0))
        .doesNotContain("a:80", "b:80")
        .containsPattern("c:80 weight.1 ")
        .containsPattern("d:80 weight.8 ");
    assertThat(template.render(ring, "", Duration.ofSeconds(10).toNanos())).doesNotContain("c:80");
  }

  @Test
  void aNameStaysOneWord() {
    assertThat(render(new RingTemplate("haproxy", Duration.ZERO, Optional.empty()), 0, "a\n b;\""))
        .endsWith(
            "\n  server a__b__ a:80 weight 1 check downinter 200ms rise 1 init-addr last,libc,none\n");
  }

  @Test
  void serverNamesAreValidAndUniqueAndValidIdsKeepTheirs() {
    ObjectNode ring = ring("w@1", "w 1", "w_1", "w_1-2", "x[ü]%");
    ring.path("instances").forEach(it -> ((ObjectNode) it).put("address", "[::1]:80"));
    assertThat(new RingTemplate("haproxy", Duration.ZERO, Optional.empty()).render(ring, "", 0))
        .isEqualTo(
            """
            backend r
              option redispatch 1
              retries 10
              server w_1-3 [::1]:80 weight 1 check downinter 200ms rise 1
              server w_1-4 [::1]:80 weight 1 check downinter 200ms rise 1
              server w_1 [::1]:80 weight 1 check downinter 200ms rise 1
              server w_1-2 [::1]:80 weight 1 check downinter 200ms rise 1
              server x____ [::1]:80 weight 1 check downinter 200ms rise 1
            """);
  }

  private static String thanos(ObjectNode ring, String current) {
    return new RingTemplate("thanos", Duration.ZERO, Optional.empty()).render(ring, current, 0);
  }

  @Test
  void thanosNeverLosesEndpointsBelowTheReplicationFactor() {
    String three = thanos(ring("a", "b", "c"), thanos(ring("a", "b", "c", "d"), ""));
    assertThat(three).contains("[\"a:80\", \"b:80\", \"c:80\"]");
    assertThatThrownBy(() -> thanos(ring("a", "b"), three))
        .hasMessageContaining("--min-members is 3");
    ObjectNode oneDown = ring("a", "b", "c");
    ((ObjectNode) oneDown.at("/instances/2")).put("status", "down");
    assertThatThrownBy(() -> thanos(oneDown, "")).hasMessageContaining("--min-members is 3");
    assertThatThrownBy(() -> thanos(ring(), "")).hasMessageContaining("--min-members is 1");
  }

  @Test
  void thanosGetsARingThatWasNeverAsLargeAsItsFactor() {
    assertThat(thanos(ring("a", "b"), thanos(ring("a"), "no JSON"))).contains("a:80", "b:80");
  }

  @Test
  void aMissingValueIsEmptyButAMisspelledOneIsRefused(@TempDir Path folder) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("t"),
            "\uFEFF{{#members}}{{host}} {{port}}{{zone}}{{^zone}} -{{/zone}}{{/members}}");
    assertThat(render(new RingTemplate(file.toString(), Duration.ZERO, Optional.empty()), 0, "a"))
        .isEqualTo("a 80 -");
    for (String wrong : List.of("{{membrs}}", "{{#membrs}}{{/membrs}}")) {
      Files.writeString(file, wrong);
      assertThatThrownBy(() ->
              render(new RingTemplate(file.toString(), Duration.ZERO, Optional.empty()), 0, "a"))
          .hasMessageContaining("membrs");
    }
  }
}
