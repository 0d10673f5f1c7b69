package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProblemCodeTest {
  @Test
  void theRunbooksHaveOneSectionForEachCode() {
    String page = new Site(new FakeService()).page("/docs/runbooks.md").body();
    String problems =
        page.substring(page.indexOf("id=\"problems\""), page.indexOf("id=\"alerts\""));

    assertThat(Pattern.compile("<h3 id=\"([^\"]+)\"").matcher(problems).results())
        .extracting(it -> "/docs/runbooks.md#" + it.group(1))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(ProblemCode.values()).map(ProblemCode::runbook).toList());
  }
}
