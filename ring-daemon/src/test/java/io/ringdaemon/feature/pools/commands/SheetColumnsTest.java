package io.ringdaemon.feature.pools.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.JsonTree;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

class SheetColumnsTest {
  private final List<String> notes = new ArrayList<>();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          name;load/a;1,5/b;800            | 1.5  | 800    |
          name;load/a;12%/b;33,5 %         | 0.12 | 0.335  |
          name,load/a,12%/b,33.5%          | 0.12 | 0.335  |
          name;load/a;0,125/b;1.234,5      | 0.125| 1234.5 |
          name;load/a;800/b;12 000         | 800  | 12000  |
          sep=;/name;load/a;0,5/b;1.5      | 0.5  | 1.5    |
          name,load/a,0.25/b,1.500         | 0.25 | 1.5    |
          name;load/a;1.500/b;800          | 1.5  | 800    | "1.500" in the column "load" is read as 1.5.
          name,load/a,1.500/b,800          | 1.5  | 800    | "1.500" in the column "load" is read as 1.5.
          name;load/a;1,500/b;800          | 1.5  | 800    | "1,500" in the column "load" is read as 1.5.
          name;load/a;0,5/b;1.500          | 0.5  | 1500   | "1.500" in the column "load" is read as 1500.
          name;load/a;12%/b;30             | 0.12 | 30     | "12%" in the column "load" is read as 0.12.
          Name;Load/a;1,5/b;2              | 1.5  | 2      | so "Load" is used
          name;Load;load/a;9;1/b;8;2       | 1    | 2      |
          """)
  void weightsAreReadAsMeant(String table, String lightest, String heaviest, String note) {
    assertThat(read(table))
        .contains(
            "Weights: the lightest is \"a\" with %s, the heaviest \"b\" with %s."
                .formatted(lightest, heaviest));
    assertThat(notes).hasSize(note == null ? 0 : 1).allMatch(it -> it.contains(note));
  }

  @Test
  void anEmptyColumnIsNamed() {
    assertThat(read("name;load/a;/b;")).isEmpty();
    assertThat(notes).containsExactly("Warning: The column \"load\" is empty in all these items.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"name,load/a,\"1,500\"/b,2", "name;load/a;12 GB/b;2", "name;load/a;1,234.5/b;2"})
  void otherValuesAreLeftForTheLeaderToRefuse(String table) {
    assertThat(read(table)).isEmpty();
    assertThat(notes).isEmpty();
  }

  /** Into a pool that has the weight column "load" already. */
  private Optional<String> read(String table) {
    ItemRows rows =
        new ItemFile(Optional.empty(), Optional.empty(), Set::of)
            .parse("list.csv", table.replace('/', '\n').getBytes(StandardCharsets.UTF_8));
    ObjectNode pool = JsonTree.NODES.objectNode();
    pool.putObject("settings").put("weightColumn", "load");
    SettingsOptions options = new SettingsOptions();
    var items = options.readColumns(rows.items(), rows.separator(), pool, notes::add);
    return SheetColumns.extremes(items, SettingsOptions.parse(options.appliedTo(pool)));
  }
}
