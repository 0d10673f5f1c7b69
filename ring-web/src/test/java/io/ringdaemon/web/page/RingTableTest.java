package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Params;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RingTableTest {
  private static final Ring RING =
      Views.ring(
          "a:ACTIVE:4000000000:z2 b:LEAVING:1,2:z1 c:ACTIVE:3::dead d:JOINING:7,8,9:z1:suspected");

  private static RingTable table(String query) {
    FakeService service = new FakeService().with(RING, "a");
    RingStatus status = service.rings().get(0);
    return RingTable.of(RING, RingQuery.of(Params.parse(query)), status);
  }

  private static List<String> ids(String query) {
    return table(query).rows().stream().map(InstanceRow::id).toList();
  }

  @Test
  void filtersByZoneStatusAndTextTogether() {
    assertThat(ids("zone=z1")).containsExactly("d", "b");
    assertThat(ids("zone=-")).containsExactly("c");
    assertThat(ids("status=leaving")).containsExactly("b");
    assertThat(ids("status=down")).containsExactly("c");
    assertThat(ids("status=suspect")).containsExactly("d");
    assertThat(ids("status=problems")).containsExactly("c", "d");
    assertThat(ids("status=problems&zone=z1")).containsExactly("d");
    assertThat(ids("q=10.0.0")).hasSize(4);
    assertThat(ids("q=DOWN")).containsExactly("c");
    assertThat(ids("q=z1+leaving")).containsExactly("b");
    assertThat(ids("q=c&status=healthy")).isEmpty();
  }

  @Test
  void problemsComeFirstAndEveryColumnSortsBothWays() {
    assertThat(ids("")).containsExactly("c", "d", "b", "a");
    assertThat(ids("sort=nonsense")).containsExactly("c", "d", "b", "a");
    assertThat(ids("sort=-status")).containsExactly("a", "b", "d", "c");
    assertThat(ids("sort=-id")).containsExactly("d", "c", "b", "a");
    assertThat(ids("sort=zone")).containsExactly("c", "b", "d", "a");
    assertThat(ids("sort=-share")).startsWith("a");
    assertThat(ids("sort=contact")).endsWith("c");
  }

  @Test
  void linksOfTheTableKeepFilterAndKey() {
    RingTable table = table("key=x&zone=z1&sort=id&page=3");

    assertThat(table.columns().get(0).href()).isEqualTo("?key=x&zone=z1&sort=-id");
    assertThat(table.columns().get(0).sorted()).isEqualTo("ascending");
    assertThat(table.columns().get(1).href()).isEqualTo("?key=x&zone=z1&sort=zone");
    assertThat(table.columns().get(1).sorted()).isNull();
    assertThat(table.hidden()).containsOnlyKeys("key", "sort");
  }

  @Test
  void chipsCountWhatIsFoundAndKeepTheFilter() {
    assertThat(table("zone=z1").chips())
        .extracting(RingTable.Chip::text)
        .containsExactly("All 2", "1 suspect", "1 leaving");
    assertThat(table("zone=z1").chips().get(1).href()).isEqualTo("?zone=z1&status=suspect");
  }
}
