package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.DiscoveryConfig;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.store.StoreException;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.Loop;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Router;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Searches etcd or Consul for rings, and reports why it finds none. It only reads.
 *
 * <p><b>Threading:</b> confined to the loop, except for the methods of {@link Feature}.
 * <b>Bounds:</b> one request at a time; {@value #MAX_KEYS} keys of at most {@link
 * RingConfig#MAX_KEY} characters.
 */
final class StoreSearch implements Feature {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final int MAX_KEYS = 10_000;

  /** How many skipped keys each round reads again, because a ring may have replaced their value. */
  private static final int READ_AGAIN = 20;

  private final Loop loop;
  private final RemoteKvStore store;
  private final List<String> prefixes;
  private Map<String, RingKind> rings = Map.of();

  /** Keys with other values. The one that was read longest ago comes first. */
  private final Set<String> skipped = new LinkedHashSet<>();

  private volatile List<Finding> problems = List.of();
  private volatile boolean stopped;

  StoreSearch(Loop loop, RemoteKvStore store, List<String> prefixes) {
    this.loop = loop;
    this.store = store;
    this.prefixes = prefixes;
    loop.execute(() -> new Round().next());
  }

  /** Empty unless rings are to be discovered in etcd or Consul. Reads files, so not on the loop. */
  static Optional<StoreSearch> start(NodeContext node, Stores stores) {
    DiscoveryConfig config = node.config().discovery();
    return node.config().discoverRings()
            && stores.open("", "", config.kvstore()).store() instanceof RemoteKvStore store
        ? Optional.of(new StoreSearch(node.world().loop(), store, config.prefixes()))
        : Optional.empty();
  }

  /** By key. Only whole rounds count, so that a partition ring isn't found before its ring. */
  Map<String, RingKind> rings() {
    return rings;
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> now = problems;
    return now.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Search for rings", "/docs/grafana.md", now));
  }

  @Override
  public void routes(Router router, DaemonState daemon) {}

  @Override
  public CompletionStage<Void> stop() {
    stopped = true;
    return CompletableFuture.completedStage(null);
  }

  /** Lists each prefix, and reads the keys that are new. */
  private final class Round {
    private final Deque<String> toList = new ArrayDeque<>(prefixes);
    private final Deque<String> toRead = new ArrayDeque<>();
    private final Set<String> listed = new HashSet<>();
    private final Set<String> due = skipped.stream().limit(READ_AGAIN).collect(Collectors.toSet());
    private final Map<String, RingKind> found = new TreeMap<>();
    private final List<String> newlySkipped = new ArrayList<>();
    private final Map<String, StoreException> failures = new LinkedHashMap<>(); // by prefix
    private String prefix = "";

    void next() {
      if (stopped) {
        return;
      }
      if (!toRead.isEmpty()) {
        String key = toRead.remove();
        proceedAfter(store.peek(key).thenAccept(value -> onValue(key, value)));
      } else if (!toList.isEmpty()) {
        prefix = toList.remove();
        // Consul lists nothing for a token without rights, but it refuses the read of a key.
        proceedAfter(
            store
                .list(prefix)
                .thenAccept(this::onKeys)
                .thenCompose(done -> store.peek(prefix + "ring")));
      } else {
        finish();
      }
    }

    private void proceedAfter(CompletionStage<?> request) {
      var _ =
          request.whenComplete((done, failure) -> {
            if (failure != null) {
              StoreException why = StoreException.of(failure);
              failures.put(prefix, why);
              if (why.reason() != StoreException.Reason.REFUSED) {
                toRead.clear(); // each would wait for its time limit
              }
            }
            next();
          });
    }

    private void onKeys(List<String> keys) {
      for (String key : keys) {
        if (key.length() > RingConfig.MAX_KEY
            || isBelowRing(key)
            || listed.size() > MAX_KEYS
            || !listed.add(key)) {
          continue;
        }
        RingKind known = rings.get(key);
        if (known != null) {
          found.put(key, known);
        } else if (!skipped.contains(key) || due.contains(key)) {
          toRead.add(key);
        }
      }
    }

    /** Daemons keep their jobs, locks and pools there. */
    private boolean isBelowRing(String key) {
      int slash = key.lastIndexOf('/');
      return slash > 0
          && (found.containsKey(key.substring(0, slash)) || isBelowRing(key.substring(0, slash)));
    }

    private void onValue(String key, Optional<byte[]> value) {
      boolean wasSkipped = skipped.remove(key);
      Optional<RingKind> kind = value.flatMap(RingKind::ofStored);
      boolean mayBeEmptyRing = value.filter(bytes -> bytes.length == 0).isPresent();
      if (kind.isPresent()) {
        found.put(key, kind.get());
        toRead.removeIf(other -> other.startsWith(key + "/"));
      } else if (!mayBeEmptyRing) {
        skipped.add(key);
        if (!wasSkipped) {
          newlySkipped.add(key);
        }
      }
    }

    private void finish() {
      rings = found;
      skipped.retainAll(listed);
      if (!newlySkipped.isEmpty()) {
        LOG.log(
            System.Logger.Level.INFO,
            "The search has skipped keys without a ring: {0}.",
            Wording.names(newlySkipped));
      }
      List<Finding> before = problems;
      problems = findings();
      problems.stream()
          .filter(one -> !before.contains(one))
          .forEach(one ->
              LOG.log(
                  System.Logger.Level.WARNING,
                  "{0} {1} {2}",
                  one.what(),
                  one.effect(),
                  one.action()));
      loop.after(INTERVAL, () -> new Round().next());
    }

    private List<Finding> findings() {
      List<Finding> findings = new ArrayList<>();
      if (!failures.isEmpty()) {
        findings.add(unreadable());
      }
      List<String> read = prefixes.stream().filter(one -> !failures.containsKey(one)).toList();
      if (found.isEmpty() && !read.isEmpty()) {
        findings.add(
            new Finding(
                ProblemCode.RINGS_MISSING,
                Level.WARNING,
                "no rings",
                "No ring was found below %s in %s.".formatted(Wording.names(read), store.name()),
                listed.isEmpty()
                    ? "There are no keys."
                    : "The keys there have other values, or rings without instances.",
                "If the programs have another kvstore.prefix, give it with --store-prefix. If they use gossip, name a member in place of --store. The search goes on."));
      }
      if (listed.size() > MAX_KEYS) {
        findings.add(
            new Finding(
                ProblemCode.RINGS_MISSING,
                Level.WARNING,
                "too many keys",
                "Only %,d keys in %s are searched.".formatted(MAX_KEYS, store.name()),
                "Rings may be missing.",
                "Give a longer --store-prefix."));
      }
      return findings;
    }

    /** Rights to only some of the prefixes can be intended. */
    private Finding unreadable() {
      StoreException why =
          failures.values().stream()
              .filter(one -> one.reason() != StoreException.Reason.REFUSED)
              .findFirst()
              .orElse(failures.values().iterator().next());
      boolean refused = why.reason() == StoreException.Reason.REFUSED;
      boolean mayBeIntended = refused && !found.isEmpty();
      return new Finding(
          ProblemCode.RINGS_MISSING,
          mayBeIntended ? Level.NOTICE : Level.ALARM,
          mayBeIntended ? "" : "store problem",
          "Can't search %s in %s."
              .formatted(Wording.names(List.copyOf(failures.keySet())), store.name()),
          Wording.stop(Printable.text(String.valueOf(why.getMessage()))),
          refused
              ? "To show rings, the right to read these prefixes is enough. Check --store-user or --store-token-file, or choose others with --store-prefix."
              : "Check --store, and the options for TLS.");
    }
  }
}
