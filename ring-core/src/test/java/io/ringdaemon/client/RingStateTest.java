package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.token.HashFunction;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class RingStateTest {
  private static RingState whole(String keyHash) throws IOException {
    String json =
        "{"
            + keyHash
            + "\"hash\":\"0\",\"selfId\":\"a\",\"replicationFactor\":1,\"zoneAware\":false,\"instances\":[]}";
    return RingState.unknown("r").whole(json, Instant.EPOCH);
  }

  @Test
  void anOlderDaemonNamesNoHashOfKeys() throws IOException {
    assertThat(whole("").ring().options().keyHash()).isEqualTo(HashFunction.FNV1A);
  }

  @Test
  void anUnknownHashOfKeysIsRefused() {
    assertThatThrownBy(() -> whole("\"keyHash\":\"later\","))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("key_hash later");
  }
}
