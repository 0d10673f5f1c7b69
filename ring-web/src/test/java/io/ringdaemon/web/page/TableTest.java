package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.Finding.Level;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TableTest {
  private static final Address PAGE = new Address("/things").with("thing", "a&b");

  private final Table<Integer> table =
      new Table<>("All things", "None.", IntStream.range(0, 240).boxed().toList())
          .text("Name", it -> "n" + it)
          .searchAlso(it -> it % 2 == 0 ? "even" : "odd")
          .warnIf(it -> it == 239);

  @Test
  void linksToOtherPagesKeepTheSearchAndThePagesOfOtherTables() {
    Table.View view =
        table.view(
            PAGE.with("q", "ODD").with("other-page", "4").with("all-things-page", "2"), true);

    String same = "/things?thing=a%26b&q=ODD&other-page=4";
    String first = same + "#all-things";
    String last = same + "&all-things-page=3#all-things";
    assertThat(view.pages()).contains(new Table.Pages("51–100 of 120", first, first, last, last));
    assertThat(view.rows()).hasSize(50);
  }

  @ParameterizedTest
  @CsvSource({
    "'', n239",
    "2, n49",
    "5, n199",
    "6, n199",
    "0, n239",
    "-1, n239",
    "99999999999, n239"
  })
  void warningsComeFirstAndEveryNumberGivesAPage(String number, String first) {
    Table.View view = table.view(PAGE.with("all-things-page", number), true);

    assertThat(view.rows().get(0).cells().get(0).text()).isEqualTo(first);
  }

  @ParameterizedTest
  @CsvSource({
    "host-7., 1",
    "HOST-17. odd, 1",
    "host-17. even, 0",
    "late, 1",
    "slow, 1",
    "77 host, 2"
  })
  void aSearchLooksAtAllThatARowShows(String search, int found) {
    table
        .text("Host", it -> it == 7 || it == 17 || it % 50 == 27 ? "host-" + it + "." : "")
        .status(
            "Status", it -> Level.WELL, it -> it == 3 ? "late" : "so", it -> it == 4 ? "slow" : "");

    assertThat(table.view(PAGE.with("q", search), true).rows()).hasSize(found);
  }

  @Test
  void aShortResultHasNoPages() {
    Table.View view = table.view(PAGE.with("q", "n77").with("all-things-page", "3"), true);

    assertThat(view.rows()).hasSize(1);
    assertThat(view.pages()).isEmpty();
  }
}
