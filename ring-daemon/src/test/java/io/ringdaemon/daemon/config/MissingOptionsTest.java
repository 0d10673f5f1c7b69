package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

class MissingOptionsTest {
  private static final String DECIDED = "quick_failover: false\n";
  private static final String ETCD = "{kvstore: {store: etcd, etcd: {endpoints: ['127.0.0.1:1']}}}";

  @TempDir Path folder;

  private String advice(String yaml) throws IOException {
    Path file = Files.writeString(folder.resolve("ring.yaml"), yaml);
    Outcome checked = Outcome.of("config", "check", file.toString());
    assertThat(checked.code()).as(checked.err()).isZero();
    assertThat(checked.out()).isEqualTo(file + ": OK\n");
    return checked.err();
  }

  /** Also checks that the lines of the advice are all that is needed. */
  private List<String> named(String yaml) throws IOException {
    String advice = advice(yaml);
    JsonNode whole = ConfigMapper.YAML.readTree(yaml);
    for (var lines : Pattern.compile("(?m)(^    .*\n)+").matcher(advice).results().toList()) {
      whole = ConfigMapper.YAML.readerForUpdating(whole).readValue(lines.group());
    }
    assertThat(advice(whole.toString())).doesNotContain("lacks", "no effect");
    return advice.lines().filter(it -> it.matches("\\S+")).toList();
  }

  @Test
  void votersThatWereSetUpByHandLackOne() throws IOException {
    assertThat(
            named(
                "rings: {default: {leader_election: {voters: ['127.0.0.1:1', '127.0.0.1:2', '127.0.0.1:3']}}}"))
        .containsExactly("quick_failover");
  }

  @Test
  void eachRingInAStoreIsNamedWhereTheFileHasIt() throws IOException {
    assertThat(named(DECIDED + "rings: {eu.west: %s, other: {}}".formatted(ETCD)))
        .containsExactly("memberlist.join_through_store", "rings.\"eu.west\".health_from_mesh");
    assertThat(named("admin_api: {leader_election: {ring: %s}}".formatted(ETCD)))
        .contains("admin_api.leader_election.ring.health_from_mesh");
  }

  @Test
  void anOptionThatIsOffIsNotNamedNorWhatNeedsIt() throws IOException {
    assertThat(
            named(
                DECIDED
                    + "memberlist: {join_through_store: false}\nrings: {a: %s}".formatted(ETCD)))
        .isEmpty();
  }

  @Test
  void thePackageLacksNone() throws IOException {
    assertThat(advice(Files.readString(Path.of("src/package/ring-daemon.yaml")))).isEmpty();
  }
}
