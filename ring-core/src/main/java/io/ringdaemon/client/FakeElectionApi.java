package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.collect.BoundedMap;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Answers the candidates of a {@link FakeRing} as a daemon would. A vacancy goes to the first one
 * that asks. Any thread.
 */
final class FakeElectionApi implements DaemonCaller {
  private static final long LEASE = Duration.ofDays(1).toMillis();
  private static final int MAX_GONE = 1_000;

  private final Runnable onChange;

  /** The incarnations that have left. A renewal of theirs may still be under way. */
  private final Set<String> gone = Collections.newSetFromMap(BoundedMap.fifo(MAX_GONE));

  private volatile Optional<Leader> leader = Optional.empty();
  private String incarnation = ""; // of the leader
  private long version = 1;

  /** {@code onChange} runs after the leader has changed, without this object's lock. */
  FakeElectionApi(Runnable onChange) {
    this.onChange = onChange;
  }

  Optional<Leader> leader() {
    return leader;
  }

  @Override
  public String call(String method, String path, String json, Duration timeout) throws IOException {
    Optional<Leader> before = leader;
    String answer = method.equals("DELETE") ? leave(path) : renew(Json.object(json));
    if (!leader.equals(before)) {
      onChange.run();
    }
    return answer;
  }

  private synchronized String leave(String path) {
    String leaving = path.substring(path.lastIndexOf('=') + 1);
    gone.add(leaving);
    if (leaving.equals(incarnation)) {
      leader = Optional.empty();
    }
    return "";
  }

  private synchronized String renew(Json.Fields request) throws IOException {
    boolean eligible = !request.has("max") && !gone.contains(request.text("incarnation"));
    boolean asksAsLeader = request.text("incarnation").equals(incarnation);
    if (asksAsLeader && request.object("released").numbers().containsValue(version)) {
      leader = Optional.empty();
    } else if (leader.isEmpty() && eligible) {
      leader = Optional.of(new Leader(request.text("instance"), ++version));
      incarnation = request.text("incarnation");
    }
    Map<String, Long> lead =
        leader.isPresent() && request.text("incarnation").equals(incarnation)
            ? Map.of("leader", version)
            : Map.of();
    return Json.write(
        Map.of(
            "version",
            version,
            "leaseMillis",
            LEASE,
            "hold",
            eligible ? lead : Map.of(),
            "release",
            eligible ? Map.of() : lead));
  }

  @Override
  public void close() {} // all candidates share it
}
