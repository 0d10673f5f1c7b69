package io.ringdaemon.store.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EtcdSpaceTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "new, 2048, 1, 5, 100, -1, false",
    "never compacted, 2048, 1024, 5, 40000, -1, true",
    "compacted once long ago, 2048, 1024, 5, 90000, 50000, true",
    "an hour of retention, 2048, 160, 5, 90000, 86000, false",
    "just compacted, 2048, 1500, 5, 90000, 90000, false",
    "many keys that are seldom written, 2048, 1500, 300000, 900000, 890000, false",
    "no quota, -1, 5000, 5, 90000, -1, false"
  })
  void itFillsUpIfOldRevisionsTakeHalfOfTheQuota(
      String name, long quota, long used, long keys, long revision, long compacted, boolean warns) {
    assertThat(new EtcdSpace(quota, used, keys, revision, compacted).isFillingUp())
        .isEqualTo(warns);
  }

  @Test
  void anotherPageIsNotTakenForAnEmptyEtcd() {
    assertThat(EtcdSpace.of(Stream.of("404 page not found", "etcd_server_quota_backend_bytes NaN")))
        .isEmpty();
  }
}
