package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.DnsClient;
import io.ringdaemon.gossip.mesh.wire.NetworkServices;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.random.RandomGenerator;

/**
 * Resolves {@link Seed}s to addresses, anew for each call. If the name service fails, a name's last
 * addresses are used, as in dskit. A slow name doesn't delay the others; its answer is used in the
 * next call.
 *
 * <p>Confined to the loop. <b>Time:</b> 1 s; a name is never resolved twice at the same time.
 * <b>Bounds:</b> 1,000 addresses per seed; 10 random targets of an SRV answer; the last answers of
 * 2,000 seeds.
 */
public final class Resolver {
  public static final int SAMPLE = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final int MAX_RESULTS = 2_000;

  /** The addresses of a seed, or why there are none. */
  public record Resolved(Set<String> addresses, String problem) {}

  private final World world;
  private final NetworkServices network;
  private final Map<String, Resolved> results = BoundedMap.fifo(MAX_RESULTS);
  private final Map<String, CompletableFuture<Void>> lookups = new LinkedHashMap<>();
  private final Deque<Runnable> hosts = new ArrayDeque<>(); // blocking lookups that wait
  private boolean hostLookupRunning;

  public Resolver(World world, NetworkServices network) {
    this.world = world;
    this.network = network;
  }

  /** Returns an entry for each seed in {@code texts}. Never fails; completes on the loop. */
  public CompletionStage<Map<String, Resolved>> resolve(Collection<String> texts) {
    assert world.loop().inside();
    List<String> seeds = List.copyOf(texts);
    CompletableFuture<?>[] open =
        seeds.stream()
            .map(this::startLookup)
            .flatMap(Optional::stream)
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Map<String, Resolved>> answer = new CompletableFuture<>();
    if (open.length == 0) {
      answer.complete(latest(seeds));
      return answer;
    }
    var timer = world.loop().after(TIMEOUT, () -> answer.complete(latest(seeds)));
    var _ =
        CompletableFuture.allOf(open)
            .thenRun(() -> {
              timer.cancel();
              answer.complete(latest(seeds));
            });
    return answer;
  }

  /** A random selection of at most {@code most} addresses. */
  public static List<String> sample(
      Collection<String> addresses, int most, RandomGenerator chance) {
    List<String> shuffled = new ArrayList<>(addresses);
    for (int i = 0; i < Math.min(most, shuffled.size()); i++) {
      int j = i + chance.nextInt(shuffled.size() - i);
      String swapped = shuffled.get(i);
      shuffled.set(i, shuffled.get(j));
      shuffled.set(j, swapped);
    }
    return List.copyOf(shuffled.subList(0, Math.min(most, shuffled.size())));
  }

  private Map<String, Resolved> latest(List<String> texts) {
    Map<String, Resolved> found = new LinkedHashMap<>();
    for (String text : texts) {
      found.put(
          text,
          results.getOrDefault(text, new Resolved(Set.of(), "the name service takes too long")));
    }
    return found;
  }

  /** Starts a lookup unless one is running. Returns nothing for an IP literal, which needs none. */
  private Optional<CompletableFuture<Void>> startLookup(String text) {
    Optional<Seed> seed = Seed.parse(text);
    if (seed.isEmpty()) {
      results.put(text, new Resolved(Set.of(), "not an address such as HOST:PORT"));
      return Optional.empty();
    }
    Optional<Address> literal = Address.literal(seed.get().host(), seed.get().port());
    if (literal.isPresent()) {
      boolean dialable = literal.get().dialable();
      Set<String> addresses = dialable ? Set.of(literal.get().toString()) : Set.of();
      results.put(
          text, new Resolved(addresses, dialable ? "" : "not an address that can be reached"));
      return Optional.empty();
    }
    CompletableFuture<Void> open = lookups.get(text);
    if (open == null) {
      CompletableFuture<Void> started = new CompletableFuture<>();
      lookups.put(text, started);
      lookup(seed.get())
          .whenComplete((found, failure) ->
              world.loop().execute(() -> onResult(text, started, found, failure)));
      return Optional.of(started);
    }
    return Optional.of(open);
  }

  private void onResult(
      String text, CompletableFuture<Void> open, Set<String> found, Throwable failure) {
    lookups.remove(text);
    if (failure == null && !found.isEmpty()) {
      results.put(text, new Resolved(found, ""));
    } else {
      Throwable cause = failure == null ? null : Failures.unwrapped(failure);
      String why =
          cause instanceof DnsClient.UnknownNameException unknown
              ? String.valueOf(unknown.getMessage())
              : cause == null ? "none of its addresses can be reached" : cause.toString();
      // The addresses of a name that is gone may belong to another cluster by now.
      boolean isGone = cause instanceof DnsClient.UnknownNameException it && !it.isOutage();
      results.merge(
          text,
          new Resolved(Set.of(), why),
          (last, none) -> isGone ? none : new Resolved(last.addresses(), why));
    }
    open.complete(null);
  }

  /** Java reports EAI_AGAIN only by its text, which is one of these with glibc and with musl. */
  private static boolean isOutage(Exception failure) {
    return String.valueOf(failure.getMessage()).matches(".*(Temporary failure|Try again).*");
  }

  private CompletionStage<Set<String>> lookup(Seed seed) {
    return switch (seed.kind()) {
      case HOST -> host(seed.host()).thenApply(ips -> addresses(ips, seed.port()));
      case DNS ->
          network.dns().addresses(seed.host()).thenApply(ips -> addresses(ips, seed.port()));
      case SERVICE, SERVICE_TARGETS ->
          network
              .dns()
              .services(seed.host())
              .thenCompose(targets -> {
                CompletableFuture<Set<String>> all = new CompletableFuture<>();
                world.loop().execute(() -> new Targets(seed, all).start(targets));
                return all;
              });
    };
  }

  /**
   * The system's resolver blocks a thread. So names are resolved one after the other, and threads
   * stay free for other work.
   */
  private CompletionStage<List<InetAddress>> host(String name) {
    CompletableFuture<List<InetAddress>> answer = new CompletableFuture<>();
    hosts.add(() -> {
      try {
        answer.complete(List.of(network.lookup(name)));
      } catch (UnknownHostException | SecurityException e) {
        answer.completeExceptionally(
            new DnsClient.UnknownNameException("unknown host", isOutage(e)));
      }
      world
          .loop()
          .execute(() -> {
            hostLookupRunning = false;
            nextHost();
          });
    });
    nextHost();
    return answer;
  }

  private void nextHost() {
    Runnable next = hostLookupRunning ? null : hosts.poll();
    if (next != null) {
      hostLookupRunning = true;
      try {
        network.blocking().execute(next);
      } catch (RejectedExecutionException e) {
        hostLookupRunning = false; // too much waits already: later, with the next question
        hosts.addFirst(next);
      }
    }
  }

  private static Set<String> addresses(List<InetAddress> ips, int port) {
    Set<String> addresses = new LinkedHashSet<>();
    for (InetAddress ip : ips) {
      Address address = Address.of(ip, port);
      if (address.dialable() && addresses.size() < DnsClient.MAX) {
        addresses.add(address.toString());
      }
    }
    return addresses;
  }

  /** Collects the addresses of an SRV answer's targets. Targets that aren't found are left out. */
  private final class Targets {
    private final Seed seed;
    private final CompletableFuture<Set<String>> all;
    private final Set<String> found = new LinkedHashSet<>();
    private int open;

    private Targets(Seed seed, CompletableFuture<Set<String>> all) {
      this.seed = seed;
      this.all = all;
    }

    private void start(List<DnsClient.Target> targets) {
      Map<String, DnsClient.Target> byText = new LinkedHashMap<>();
      targets.forEach(target -> byText.put(target.toString(), target));
      List<String> shuffled = sample(byText.keySet(), SAMPLE, world.chance());
      open = shuffled.size();
      for (String text : shuffled) {
        DnsClient.Target target = byText.getOrDefault(text, targets.getFirst());
        int port = seed.port() == 0 ? target.port() : seed.port();
        ips(target.host())
            .whenComplete((ips, failure) ->
                world
                    .loop()
                    .execute(() -> onAddresses(failure == null ? addresses(ips, port) : Set.of())));
      }
    }

    private CompletionStage<List<InetAddress>> ips(String host) {
      String bare = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
      Optional<Address> literal = Address.literal(bare, 1);
      if (literal.isPresent()) {
        return CompletableFuture.completedFuture(List.of(literal.get().ip()));
      }
      return seed.kind() == Seed.Kind.SERVICE ? network.dns().addresses(host) : host(bare);
    }

    private void onAddresses(Set<String> addresses) {
      found.addAll(addresses);
      open--;
      if (open == 0 && found.isEmpty()) {
        all.completeExceptionally(
            new DnsClient.UnknownNameException("none of its targets has an address", true));
      } else if (open == 0) {
        all.complete(found);
      }
    }
  }

  /** All addresses of these seeds, in their order. */
  static List<Address> addresses(Map<String, Resolved> seeds) {
    return seeds.values().stream()
        .flatMap(resolved -> resolved.addresses().stream())
        .flatMap(address -> Address.canonical(address).stream())
        .toList();
  }
}
