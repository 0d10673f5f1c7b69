package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.ring.Instance;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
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
  void aRingOfApplicationsHasItsSpreadAndProcesses() throws IOException {
    String json = TestViews.json(2, true, "w:i-7:ACTIVE:healthy:web-1:5");
    RingState state = RingState.unknown("r").whole(json, Instant.EPOCH);
    assertThat(state.ring().options().hostsAreZones()).isTrue();
    assertThat(state.restartGrace()).hasSeconds(30);
    Instance instance = state.ring().instances().get(0);
    assertThat(instance.incarnation()).isEqualTo("i-7");
    assertThat(instance.host()).isEqualTo("web-1");
    assertThat(instance.labels()).isEqualTo(Map.of("of", "w"));
  }

  @Test
  void aRingOfDaemonsHasNoSpread() throws IOException {

    assertThat(
            whole("\"keyHash\":\"fnv1a\",\"restartGraceMillis\":0,")
                .ring()
                .options()
                .isOfApplications())
        .isFalse();
  }

  @Test
  void anUnknownHashOfKeysIsRefused() {
    assertThatThrownBy(() -> whole("\"keyHash\":\"later\","))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("key_hash later");
  }
}
