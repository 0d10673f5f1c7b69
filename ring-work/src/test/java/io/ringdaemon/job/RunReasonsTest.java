package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.internal.RunReasons;
import io.ringdaemon.text.Printable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RunReasonsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "can't reach postgres://app:HUNTER2@db/shop",
        "smtp://me@example.com:HUNTER2@mail",
        "redis://:HUN@TE/R2@cache",
        "jdbc:postgresql://db/shop?user=app&password=HUNTER2",
        "jdbc:sqlserver://db;Password={a;HUNTER2}",
        "jdbc:oracle:thin:app/HUNTER2@db",
        "app:HUNTER2@tcp(db:3306)/shop",
        "host=db password=HUNTER2 user=app",
        "password='a HUNTER2'",
        "PGPASSWORD=HUNTER2 psql",
        "['mysql', '--password', 'HUNTER2']",
        "Get \"https://api/?client_secret=HUNTER2\"",
        "https://blob/?sig=HUNTER2",
        "{\"api-key\": \"HUNTER2\"}",
        "Authorization: Bearer HUNTER2"
      })
  void aPasswordIsMaskedAndTheRestStays(String text) {
    String stored = RunReasons.of("Error: " + text);

    assertThat(stored).startsWith("Error: ").contains("***").doesNotContain("HUN", "R2");
    assertThat(RunReasons.masked(stored)).isEqualTo(stored);
  }

  @Test
  void aUrlMayBeCutAnywhereByALibraryOrByTheDaemon() {
    for (int before = 80; before < 120; before++) {
      String text = "e".repeat(before) + " postgres://app:XXXXXXXX@db/shop has failed again";

      assertThat(RunReasons.of(text)).doesNotContain("X");
      assertThat(RunReasons.of(text.substring(0, 120))).doesNotContain("X");
      assertThat(RunReasons.masked(Printable.text(text, 120, ' '))).doesNotContain("X");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "The command ended.",
        "can't reach http://db:8080",
        "KeyError: 'token'",
        "mail me@example.com at 12:30"
      })
  void otherTextsStay(String text) {
    assertThat(RunReasons.of(text)).isEqualTo(text);
  }
}
