package io.ringdaemon.feature.pools.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.proto.PoolEdit.Verb;
import io.ringdaemon.text.Printable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** An export loads as the same list, and stays text in a spreadsheet and on a terminal. */
class ItemExportTest {
  private static final List<String> PARTS =
      List.of(
          "name",
          "data",
          "'name",
          "'data",
          "sep=",
          "null",
          "Total",
          "007",
          "a",
          "ü",
          "\uD83D\uDE00",
          "=",
          "+",
          "-",
          "@",
          "'",
          "\"",
          ",",
          ";",
          "|",
          "#",
          " ",
          "\t",
          "\r",
          "\n",
          "\\",
          "u0041",
          "\u00A0",
          "\u2003",
          "\uFEFF",
          "\u202E",
          "\u001B[2J",
          "{",
          "}",
          "[]",
          "<html>",
          "$1");

  private static Map<String, String> loaded(String export) {
    return new ItemFile(Optional.empty(), Optional.empty(), Set::of)
        .parse("standard input", export.getBytes(UTF_8))
        .items();
  }

  private static String text(Random random) {
    return random
        .ints(random.nextInt(4), 0, PARTS.size())
        .mapToObj(PARTS::get)
        .collect(Collectors.joining());
  }

  @Test
  void anOrdinaryListIsAnOrdinaryTable() {
    assertThat(ItemExport.csv(Map.of("door", "{\"port\":\"554\",\"place\":\"a, b\"}")))
        .isEqualTo("\"name\",\"port\",\"place\"\r\n\"door\",\"554\",\"a, b\"\r\n");
    assertThat(ItemExport.csv(Map.of("tür", ""))).isEqualTo("\uFEFF\"name\"\r\n\"tür\"\r\n");
  }

  @Test
  void formulasAreGuardedAndOnlyAnExportLosesItsApostrophes() {
    assertThat(ItemExport.csv(Map.of("=1+1", "{\"@a\":\"007\"}")))
        .isEqualTo("\"'name\",\"'@a\"\r\n\"'=1+1\",\"'007\"\r\n");
    assertThat(loaded("'name;'@a\n'=1+1;'007")).isEqualTo(Map.of("=1+1", "{\"@a\":\"007\"}"));
    assertThat(loaded("'name\n'=1+1")).containsOnlyKeys("=1+1");
    assertThat(loaded("name,a\n'=1,\\u0041")).isEqualTo(Map.of("'=1", "{\"a\":\"\\\\u0041\"}"));
  }

  @Test
  void aNameWithANumberSignComesBackAlsoFromASpreadsheetThatDropsTheQuotes() {
    Map<String, String> list = Map.of("#1", "{\"color\":\"#fff\"}");
    assertThat(loaded(ItemExport.csv(list))).isEqualTo(list);
    assertThat(loaded(ItemExport.csv(list).replace("\"", ""))).isEqualTo(list);
  }

  @Test
  void awkwardNamesAndDataComeBack() {
    Random random = new Random(1);
    for (int round = 0; round < 200; round++) {
      Map<String, String> list = new LinkedHashMap<>();
      String field = text(random);
      int kind = random.nextInt(3);
      for (int i = random.nextInt(6); i > 0; i--) {
        String name = text(random);
        String object = JsonTree.NODES.objectNode().put(field, text(random)).toString();
        if (PoolLimits.isItem(name)) {
          list.put(name, List.of("", text(random), object).get(kind));
        }
      }
      String csv = ItemExport.csv(list);
      for (String export : List.of(ItemExport.json(list), csv)) {
        assertThat(Lists.edited(Lists.of(list), Verb.SET, Lists.of(loaded(export))))
            .as(export)
            .containsExactlyEntriesOf(Lists.of(list));
        assertThat(export.replaceFirst("^\uFEFF", "").lines())
            .allMatch(line -> Printable.text(line).equals(line));
      }
      assertThat(csv).doesNotContainPattern("(?m)(^\uFEFF?\"|[^\"]\",\"|;) *[=+@-]");
    }
  }
}
