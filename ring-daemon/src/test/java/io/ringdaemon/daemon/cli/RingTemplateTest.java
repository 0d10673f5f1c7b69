package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.console.JsonTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.node.ObjectNode;

class RingTemplateTest {
  private static String render(RingTemplate template, int second, String... ids) {
    ObjectNode ring = JsonTree.NODES.objectNode().put("ring", "r");
    for (String id : ids) {
      ring.withArrayProperty("instances")
          .addObject()
          .put("id", id)
          .put("address", id.charAt(0) + ":80")
          .put("state", "ACTIVE")
          .put("status", "healthy")
          .putNull("zone");
    }
    return template.render(ring, second * 1_000_000_000L);
  }

  @Test
  void anInstanceThatBlinksChangesNothingAndDelaysNoOther() {
    RingTemplate template = new RingTemplate("thanos", Duration.ofSeconds(10), 2);
    String all = render(template, 0, "a", "b", "c");
    assertThat(render(template, 1, "a")).isEqualTo(all);
    assertThat(render(template, 10, "a", "b")).isEqualTo(all);
    assertThat(render(template, 11, "a"))
        .isEqualTo("[{\"hashring\": \"r\", \"endpoints\": [\"a:80\", \"b:80\"]}]\n");
    assertThatThrownBy(() -> render(template, 21, "a")).hasMessageContaining("--min-members is 2");
  }

  @Test
  void aNameStaysOneWord() {
    assertThat(render(new RingTemplate("haproxy", Duration.ZERO, 1), 0, "a\n b;\""))
        .isEqualTo("backend r\n  server a__b__ a:80 check\n");
  }

  @Test
  void aMissingValueIsEmptyButAMisspelledOneIsRefused(@TempDir Path folder) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("t"),
            "\uFEFF{{#members}}{{host}} {{port}}{{zone}}{{^zone}} -{{/zone}}{{/members}}");
    assertThat(render(new RingTemplate(file.toString(), Duration.ZERO, 1), 0, "a"))
        .isEqualTo("a 80 -");
    for (String wrong : List.of("{{membrs}}", "{{#membrs}}{{/membrs}}")) {
      Files.writeString(file, wrong);
      assertThatThrownBy(() -> render(new RingTemplate(file.toString(), Duration.ZERO, 1), 0, "a"))
          .hasMessageContaining("membrs");
    }
  }
}
