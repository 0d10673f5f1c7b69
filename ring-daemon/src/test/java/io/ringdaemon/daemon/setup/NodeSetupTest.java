package io.ringdaemon.daemon.setup;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.daemon.setup.ClusterStore.Access;
import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.daemon.setup.SetupFiles.Reader;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NodeSetupTest {
  @Test
  void workersCanReadNoSecretButTheirOwnToken() {
    JoinToken cluster = JoinToken.create(List.of("10.0.0.5:7946"), false);

    assertThat(NodeSetup.secretEntries(cluster, false))
        .extracting(Entry::name, Entry::reader)
        .containsExactlyInAnyOrder(
            tuple("gossip.keys", Reader.DAEMON),
            tuple("http.auth", Reader.DAEMON),
            tuple("operator.token", Reader.OWNER),
            tuple("reader.token", Reader.OWNER),
            tuple("worker.token", Reader.WORKERS));
  }

  @Test
  void onlyTheDaemonCanReadTheFilesOfAStore() {
    StoreSpec address = StoreSpec.parse("etcd://a:2379").orElseThrow();
    Map<Access, String> all = Stream.of(Access.values()).collect(toMap(it -> it, it -> "text"));

    assertThat(ClusterStore.at(address, "").with(address, all).files())
        .hasSize(5)
        .allMatch(file -> file.reader() == Reader.DAEMON);
  }
}
