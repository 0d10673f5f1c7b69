package io.ringdaemon.daemon.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.daemon.setup.SetupFiles.Reader;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeSetupTest {
  @Test
  void workersCanReadNoSecretButTheirOwnToken() {
    JoinToken cluster = JoinToken.create(List.of("10.0.0.5:7946"), false);

    assertThat(NodeSetup.secretEntries(cluster))
        .extracting(Entry::name, Entry::reader)
        .containsExactlyInAnyOrder(
            tuple("gossip.keys", Reader.DAEMON),
            tuple("http.auth", Reader.DAEMON),
            tuple("operator.token", Reader.OWNER),
            tuple("worker.token", Reader.WORKERS));
  }
}
