package io.ringdaemon.whole;

import io.ringdaemon.Sample;
import io.ringdaemon.whole.Fleet.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each {@link HostLife} with each kind of seeds, in each kind of cluster, by the rules of {@link
 * Fleet}. {@code -Dlives=PATTERN} chooses among the stories.
 */
@Tag("slow")
class HostLivesTest {
  private static final int STEP = 17;
  private static final List<Layout> LAYOUTS =
      List.of(Layout.TWO_HOSTS, new Layout("Three hosts", 3, 0, 1), Layout.THREE_VOTERS);

  record Row(HostLife life, Seeds seeds, Layout layout) {
    /** The cases of docs/peers.md, "A host that is rebuilt or replaced". */
    boolean cannotBeKnown() {
      boolean isFoundByAddress = seeds == Seeds.ONLY_SEED || seeds == Seeds.JOINED;
      return switch (life) {
        case REPLACED_AT_ONCE, REPLACED_LATER ->
            seeds == Seeds.ONLY_SEED || seeds == Seeds.ONE_OF_THE_SEEDS;
        case MOVED_AND_EMPTIED -> isFoundByAddress;
        case EMPTIED_MUCH_LATER -> seeds == Seeds.JOINED;
        case SHUFFLED -> layout.hosts() == 2 && (isFoundByAddress || seeds == Seeds.NO_SEED);
        default -> false;
      };
    }

    @Override
    public String toString() {
      return life + " " + seeds + " " + layout;
    }
  }

  static List<Row> stories() {
    Pattern wanted = Pattern.compile(System.getProperty("lives", ""));
    List<Row> rows = new ArrayList<>();
    for (HostLife life : HostLife.values()) {
      for (Seeds seeds : Seeds.values()) {
        LAYOUTS.forEach(layout -> rows.add(new Row(life, seeds, layout)));
      }
    }
    rows.removeIf(it -> it.life == HostLife.EMPTIED_WITHOUT_VOTERS && it.layout.voters() == 0);
    rows.removeIf(Row::cannotBeKnown);
    rows.removeIf(it -> !wanted.matcher(it.toString()).find());
    return Sample.of(rows, STEP, 0);
  }

  @Test
  void anotherClustersHostAtAPeersAddressStaysApart() {
    Fleet.play(HostLife.REPLACED_AT_ONCE, Seeds.NO_SEED, Layout.TWO_HOSTS, 1);
  }

  @Test
  void anEmptyHostWithoutSeedsIsTakenIn() {
    Fleet.play(HostLife.EMPTIED_AFTER_A_STOP, Seeds.JOINED, Layout.TWO_HOSTS, 1);
  }

  @Test
  void aRebuiltFirstHostIsFoundBeforeItLeads() {
    Fleet.play(HostLife.EMPTIED_MUCH_LATER, Seeds.ONLY_SEED, LAYOUTS.get(1), 1);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("stories")
  void theRulesHold(Row row) {
    Fleet.play(row.life, row.seeds, row.layout, Sample.SEED + row.toString().hashCode());
  }
}
