package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.local.JvmLog;
import io.ringdaemon.daemon.local.RealThreads;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PartsTest {
  private final List<String> stopped = new ArrayList<>();
  private final Parts parts = new Parts(RealThreads.INSTANCE);

  @Test
  void partsStopInReverseOrderAlsoIfOneOfThemFails() {
    JvmLog.allow(new IllegalStateException("does not stop"));
    parts.add("disk", stopped::add);
    parts.add(
        "loop",
        part -> {
          throw new IllegalStateException("does not stop");
        });
    parts.add("http", stopped::add);

    parts.stop();
    parts.stop();

    assertThat(stopped).containsExactly("http", "disk");
  }
}
