package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Instance;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Caches that follow the rules of a hand-over are restarted as fast as ready() allows. */
@Timeout(120)
class RollingDeployTest {
  private final Map<String, Cache> running = new ConcurrentHashMap<>();
  private final Set<String> written = new HashSet<>();

  private final class Cache {
    private final Set<String> keys = new HashSet<>(); // guarded by this
    private final CompletableFuture<Registration> me = new CompletableFuture<>();

    private void handOver(Handover change) throws IOException {
      for (Instance peer : change.peers()) {
        add(reach(peer).select(key -> change.gained().contains(change.ring().tokenOf(key))));
      }
      for (String key : select(change::lost)) {
        List<Instance> holders = change.holders(key);
        for (Instance holder : holders) {
          reach(holder).store(key);
        }
        synchronized (this) {
          if (!holders.isEmpty() && change.lost(key)) {
            keys.remove(key);
          }
        }
      }
    }

    private synchronized void add(Set<String> some) {
      keys.addAll(some);
    }

    private synchronized Set<String> select(Predicate<String> wanted) {
      return keys.stream().filter(wanted).collect(Collectors.toSet());
    }

    private synchronized void store(String key) throws IOException {
      if (!me.isDone() || !me.join().holds(key)) {
        throw new IOException("refused");
      }
      keys.add(key);
    }
  }

  private Cache reach(Instance instance) throws IOException {
    Cache cache = running.get(instance.id());
    if (cache == null) {
      throw new IOException(instance.id() + " doesn't answer");
    }
    return cache;
  }

  private void start(FakeRing ring, int number, int hosts) throws Exception {
    Cache cache = new Cache();
    running.put("p" + number, cache);
    Registration me =
        ring.registration("p" + number, "h" + number % hosts)
            .onHandover(cache::handOver)
            .register();
    cache.me.complete(me);
    write(me, 20); // while it is JOINING
    me.ready();
  }

  private void write(Registration through, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      String key = "key-" + written.size();
      for (Instance holder : through.holders(key)) {
        reach(holder).store(key);
      }
      written.add(key);
    }
  }

  @ParameterizedTest
  @CsvSource({"kill, 2, 2, 2", "kill, 6, 3, 2", "leave, 6, 3, 2", "leave, 3, 3, 1"})
  @Tag("slow")
  void noKeyIsLostAndEachEndsUpAtItsHolders(String stop, int processes, int hosts, int replicas)
      throws Exception {
    try (FakeRing ring = new FakeRing("cache", replicas, Spread.HOSTS)) {
      for (int i = 0; i < processes; i++) {
        start(ring, i, hosts);
      }
      write(running.get("p0").me.get(), 1_000);

      for (int i = 0; i < processes; i++) {
        Registration old = running.get("p" + i).me.get();
        if (stop.equals("leave")) {
          old.leave();
          running.remove(old.id());
        } else {
          running.remove(old.id());
          old.ring().close();
          ring.fail(old.id());
        }
        start(ring, i, hosts);
      }
      ring.settle();

      RingClient client = ring.client();
      running.forEach((id, cache) ->
          assertThat(cache.select(any -> true))
              .as(id)
              .isNotEmpty()
              .isEqualTo(
                  written.stream()
                      .filter(key -> TestViews.ids(client.holders(key)).contains(id))
                      .collect(Collectors.toSet())));
    }
  }
}
