package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How weights are read, and what becomes of settings in edits. */
class PoolSettingsTest {
  private static final PoolSettings BY_COST =
      PoolSettings.newBuilder().setWeightColumn("cost").build();

  private Pool pool = PoolTable.EMPTY.pool("p");
  private long version = 1_800_000_000_000L;

  private PoolResult apply(PoolRequest.Builder request) {
    var draft =
        new PoolDraft(
            new PoolPolicy(), new Room(PoolTable.of(List.of(pool)), "p", true), 1, ++version);
    PoolResult result = draft.apply(request.build());
    draft.assign(false);
    pool = draft.build(1_800_000_000);
    return result;
  }

  private PoolResult list(PoolSettings settings, String... data) {
    return apply(
        PoolRequest.newBuilder()
            .setEdit(
                PoolEdit.newBuilder()
                    .addAllItems(Pool.numbers(data.length))
                    .addAllData(List.of(data))
                    .setSettings(settings)));
  }

  private static PoolRequest.Builder pause(boolean paused) {
    return PoolRequest.newBuilder()
        .setActor("admin")
        .setConfigure(PoolSettings.newBuilder().setPaused(paused));
  }

  @ParameterizedTest
  @CsvSource({
    "1500, 1500",
    "\"1500\", 1500",
    "\" 1.5 \", 1.5",
    "\".5\", 0.5",
    "1e15, 1e15",
    "\"2E+3\", 2000",
    "\"\", 4",
    "null, 4",
    "0, 0.02"
  })
  void aWeightIsANumberOrTextAndAMissingOneIsTheMean(String json, double weight) {
    list(BY_COST, "{\"cost\": " + json + "}", "{\"cost\": 4}", "plain text", "");
    assertThat(pool.weightAt(0)).isEqualTo(weight);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"1,500\"",
        "1,500",
        "\"1 500\"",
        "\"1.500.000\"",
        "-1",
        "1e16",
        "1e9999",
        "\"NaN\"",
        "\"5d\"",
        "\"0x10\"",
        "\"tulip\"",
        "true",
        "[1]",
        "1, \"cost\": 2"
      })
  void anInvalidWeightIsRefusedWithItsItemAndTheListStays(String json) {
    list(BY_COST, "{\"cost\": 4}");
    PoolResult result =
        list(PoolSettings.getDefaultInstance(), "{\"cost\": 5}", "{\"cost\": " + json + "}");
    assertThat(result.getReason()).startsWith("The item \"1\" has").doesNotContain("tulip");
    assertThat(pool.items()).map(pool::data).containsExactly("{\"cost\": 4}");
  }

  @Test
  void aColumnThatNoItemHasIsRefused() {
    list(PoolSettings.getDefaultInstance(), "{\"Cost\": 4}");
    assertThat(apply(PoolRequest.newBuilder().setConfigure(BY_COST)).getReason())
        .contains("No item has the column \"cost\"");
    assertThat(pool.record().hasSettings()).isFalse();
  }

  @Test
  void onlyOtherColumnsRestartAnItem() {
    list(
        PoolSettings.getDefaultInstance(),
        "",
        "{\"url\": 1}",
        "{\"cost\": 1, \"url\": 1}",
        "{\"url\": 1}");
    var renewal = PoolRenewal.newBuilder().setWorker(PoolWorker.newBuilder().setId("w"));
    apply(PoolRequest.newBuilder().setRenewal(renewal));
    apply(PoolRequest.newBuilder().setRenewal(renewal.setSeen(1)));
    list(
        BY_COST,
        "{\"cost\": 2}",
        "{\"url\": 1, \"cost\": 2}",
        "{\"url\": 1, \"cost\": 2}",
        "{\"url\": 2, \"cost\": 2}");
    assertThat(pool.recalled()).containsExactly("3");
  }

  @Test
  void aRepeatedPauseDoesNotUndoALaterResumption() {
    list(BY_COST, "{\"cost\": 4}");
    apply(pause(true).setEditId(1));
    assertThat(pool.settings().getPausedBy()).isEqualTo("admin");
    apply(pause(false).setEditId(2));
    apply(pause(true).setEditId(1));
    assertThat(Settings.commands("p", pool.settings()))
        .containsExactly("ring-daemon pool p --weight-column=cost");
  }
}
