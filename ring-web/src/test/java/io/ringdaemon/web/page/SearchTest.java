package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SearchTest {
  private static final String ON_A = "/10.0.1.77:9100\n/a\n/Assigned";
  private static final String ON_B = "/10.0.1.78:9100\n/b1\n/Assigned";

  private static List<String> found(String typed) {
    return List.of(ON_A, ON_B).stream().filter(new Search(typed)::finds).toList();
  }

  @Test
  void aShortWordIsNotFoundInsideAnother() {
    assertThat(found("A")).containsExactly(ON_A);
    assertThat(found("b")).containsExactly(ON_B);
    assertThat(found("as")).isEmpty();
    assertThat(found("ass 78")).containsExactly(ON_B);
  }

  @Test
  void aPastedUrlFindsItsTarget() {
    assertThat(found("http://10.0.1.77:9100/metrics")).containsExactly(ON_A);
    assertThat(found("https://user:word@10.0.1.78:9100?x=1")).containsExactly(ON_B);
    assertThat(found("http://")).isEmpty();
  }
}
