package io.ringdaemon.store.consul;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.store.StoreException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ConsulFailureTest {
  /** The answer is that of Consul 1.20 with a full disk. */
  @Test
  void aFullDiskIsNamedWithItsRemedy() {
    Duration limit = Duration.ofSeconds(2);
    ConsulConfig config =
        new ConsulConfig(
            "127.0.0.1:1",
            "",
            limit,
            limit,
            false,
            ConsulConfig.WatchRate.DEFAULT,
            Optional.empty());
    StoreException failure =
        ConsulFailure.of(
            config,
            500,
            "raft apply failed: unable to store logs within log store, err: \"write"
                + " /data/raft/wal/00000000000000000001-0000000000000000.wal: no space left on device\"");
    assertThat(failure.reason()).isEqualTo(StoreException.Reason.FULL);
    assertThat(failure).hasMessageContaining("free space on the disks");
  }
}
