package io.ringdaemon.feature.pools.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The pool's items decide whether lines that look like another format are names. Scripts rely on
 * loading such names without a question.
 */
class OddNamesTest {
  private static final String NEW = "";
  private static final String PLAIN = "door\nyard\nroof";

  private static ItemRows read(String file, String text, String pool) {
    return new ItemFile(Optional.empty(), Optional.empty(), () -> Set.copyOf(pool.lines().toList()))
        .parse(file, text.getBytes(UTF_8));
  }

  private static void assertLines(String text, String pool) {
    ItemRows rows = read("list", text, pool);
    assertThat(rows.items().keySet()).containsExactlyElementsOf(text.lines().toList());
    assertThat(rows.notes()).isNotEmpty();
  }

  private static void assertRefused(String text, String... pools) {
    for (String pool : pools) {
      assertThatThrownBy(() -> read("list", text, pool), "%s for %s", text, pool)
          .hasMessageContaining("--format=");
    }
  }

  /** Each line has a 5, which is a 6 in the pool of that form. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "eu: orders5\nus: orders5",
        "eu5:\nus5:",
        "- door5\n- yard5",
        "- door5",
        "* door5\n* yard5",
        "door = 5\nyard = 5",
        "SHARD_ID=5\nSHARD_ID=15",
        "\"door5\"\n\"yard5\"",
        "[5]\n[15]",
        "Hall 5  east\nHall 5  west",
        "door  554  east"
      })
  void theyAreNamesForANewPoolAndForOneOfTheirForm(String text) {
    assertLines(text, NEW);
    assertLines(text, text.replace('5', '6'));
    assertLines(text, text.replace('5', '6').lines().findFirst().orElseThrow());
    assertLines(text, PLAIN + "\n" + text);
    assertRefused(text, PLAIN);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<p>\n<a>",
        "<b>x</b>\n<b>y</b>",
        "warning: disk\ncritical: cpu",
        "forbidden",
        "payment failed",
        "None",
        "door\n```",
        "{\"camera\":1}",
        "---\ndoor",
        "door\n=====\nyard",
        "ID CARD\nPASSPORT",
        "name  state\ndoor  up",
        "UNIT  STATE\ndoor  up",
        "status: 502\nreason: upstream",
        "ssh: Connection refused\nrsync: closed",
        "{'error': 'no'}",
        "\"Unauthorized\"",
        "{\"error\":\"a\"}\n{\"error\":\"b\"}"
      })
  void errorsAndHeadersAreNamesOnlyIfThePoolHasThem(String text) {
    assertLines(text, text);
    assertRefused(text, NEW, PLAIN, "eu: orders", "door|554", "door  up");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/2 502\nserver: a",
        "<html>\n502\n</html>",
        "curl: (22) 502",
        "door\n(1 row)",
        "door|554\nyard|554\ngate|8554",
        "host|port\ndoor|554\nyard|554",
        "name | port\ndoor | 554\nyard | 554",
        "Kamera|Port2\ndoor|554\nyard|554",
        "tenant,queue\nacme,orders",
        "('eu', 5)\n('us', 5)",
        "INSERT INTO a VALUES (1);",
        "door\n{\"a\":1,\"b\":2}",
        "{\"topic\":\"orders\",\"part\":5}\n{\"topic\":\"bills\",\"part\":5}"
      })
  void someLinesAreNamesOnlyIfTheFormatIsGiven(String text) {
    assertRefused(text, NEW, PLAIN, text);
  }

  @Test
  void oddNamesDoNotOpenAPoolToEverything() {
    assertRefused("- door\n- yard", "eu: orders");
    assertRefused("kind: List\nitems:\n  door: 554", "eu: orders");
    assertRefused("door: 554\nyard: 554", "door|554", PLAIN + "\neu: orders");
    assertRefused("{\"ok\":false}", "{\"camera\":1}");
    assertRefused("null", PLAIN + "\nnull");
  }

  @Test
  void aFirstLineNameIsAHeadingForAPoolThatHasDoneWithoutIt() {
    assertLines("name\nage\ncity", NEW);
    assertLines("name\nage\ncity", "age\nname");
    assertThat(read("list", "name\ndoor", PLAIN).items()).containsOnlyKeys("door");
    assertThat(read("list", "name\n\"a, b\"", NEW).items()).containsOnlyKeys("a, b");
    assertThat(read("list", "name\n", NEW).items()).isEmpty();
    assertThat(read("list.csv", "name\ndoor", "name").items()).containsOnlyKeys("door");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"name\"\n\"door\"",
        "'name\ndoor",
        "sep=:\nname:port\ndoor:554",
        "{\"name\":\"door\"}"
      })
  void aColumnOfNamesIsReadUnlessThePoolHasTheWholeLines(String text) {
    assertLines(text, text);
    for (String pool : List.of(NEW, PLAIN)) {
      assertThat(read("list", text, pool).items()).containsOnlyKeys("door");
    }
  }

  @Test
  void tablesAndJsonCanHaveOddItemsToo() {
    assertThat(read("list.csv", "name\neu: a\nus: a", NEW).items())
        .containsOnlyKeys("eu: a", "us: a");
    assertThat(read("list.csv", "name\na|1\nb|2", NEW).items()).containsOnlyKeys("a|1", "b|2");
    assertThat(read("list", "name,port\ndoor,554", "name,port").items()).containsOnlyKeys("door");
    String sign = "{\"name\":\"door\",\"message\":\"Welcome\"}";
    assertThat(read("list.json", sign, PLAIN).items()).containsOnlyKeys("door");
    assertRefused(sign, NEW, "yard");
  }
}
