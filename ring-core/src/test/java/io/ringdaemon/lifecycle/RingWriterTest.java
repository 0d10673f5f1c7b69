package io.ringdaemon.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

class RingWriterTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final SharedRing ring = new SharedRing(time);

  @Test
  void sixtyFourWritesWaitForASlowStoreAndFurtherOnesFail() {
    ring.slow = Duration.ofHours(1);
    LongAdder failures = new LongAdder();
    List<Throwable> failed = new ArrayList<>();
    RingWriter writer = new RingWriter(ring.from(node), SharedRing.KEY, failures, succeeded -> {});
    node.enter(() -> {
      for (int i = 0; i < 100; i++) {
        writer.write(current -> current, done -> {}, failed::add);
      }
    });
    assertThat(failed).hasSize(35);
    assertThat(failures.sum()).isEqualTo(35);
  }
}
