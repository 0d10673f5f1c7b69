import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.client.Handover;
import io.ringdaemon.client.KeyRouter;
import io.ringdaemon.client.NotOwnerException;
import io.ringdaemon.client.Registration;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.TokenRanges;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.Charset;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/**
 * A cache that keeps each key on two hosts. A rolling deploy fails no request, loses no key and
 * brings back no old value.
 *
 * <pre>
 * java -cp 'ring-daemon/target/lib/*' docs/examples/ShardedCache.java 9000     (on each host)
 * curl -X PUT -d Alice http://127.0.0.1:9000/user-17
 * curl http://127.0.0.1:9000/user-17                          (ask any process)
 * curl -X DELETE http://127.0.0.1:9000/user-17
 * </pre>
 *
 * <p>The processes send each other lines of "KEY VERSION VALUE", with KEY and VALUE
 * percent-encoded. The line of a deleted key has no VALUE. sharded_cache.py does the same, so both
 * can share a ring. Unlike a real cache, it has no authentication and never evicts a key.
 */
public final class ShardedCache {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Long enough for the ring to notice a dead host. */
  private static final Duration ROUTE_TIMEOUT = Duration.ofSeconds(30);

  /** Much longer than a copy can be on its way. */
  private static final Duration TOMBSTONE_TIME = Duration.ofMinutes(10);

  /**
   * The version is the time of the write in Unix microseconds. Each char of the value is a byte.
   * The entry of a deleted key is a tombstone: it keeps older copies from coming back.
   */
  private record Entry(long version, boolean deleted, String value) {}

  private record Answer(int status, String body) {}

  private static final BinaryOperator<Entry> NEWER =
      BinaryOperator.maxBy(
          Comparator.comparingLong(Entry::version)
              .thenComparing(Entry::deleted)
              .thenComparing(Entry::value));

  private final Map<String, Entry> entries = new HashMap<>(); // guarded by this
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private volatile Registration me;

  public static void main(String[] args) {
    if (args.length != 1 || !args[0].matches("[1-9][0-9]{0,4}")) {
      System.err.println("Usage: ShardedCache PORT");
      System.exit(2);
    }
    try {
      new ShardedCache().start(Integer.parseInt(args[0]));
      System.out.println("ready");
    } catch (Exception e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }

  private void start(int port) throws Exception {
    System.setProperty("sun.net.httpserver.nodelay", "true"); // or answers take 40 ms
    // Listens already, because peers write to this process as soon as it has registered.
    HttpServer server = HttpServer.create(new InetSocketAddress(port), 128);
    server.createContext("/", this::serve);
    server.setExecutor(Executors.newCachedThreadPool());

    me = Registration.builder("cache").port(port).replicas(2).onHandover(this::handOver).register();
    server.start();
    Runtime.getRuntime().addShutdownHook(new Thread(this::leave)); // for SIGTERM and Ctrl-C
    Executors.newSingleThreadScheduledExecutor()
        .scheduleWithFixedDelay(this::dropOldTombstones, 10, 10, TimeUnit.SECONDS);
    me.ready();
  }

  private void leave() {
    try {
      me.leave();
      Thread.sleep(1_000); // the port stays open until the other hosts have heard of it
    } catch (Exception e) {
      System.err.println(e.getMessage()); // Java's logging has ended by now
    }
  }

  /** Runs after each change of the ring. If it throws, the client calls it again. */
  private void handOver(Handover change) throws IOException {
    if (!change.gained().isEmpty()) {
      for (Instance peer : change.peers()) { // ask all, because any of them may have the only copy
        merge(decode(post(peer.address(), "/_fetch", change.gained().text())));
      }
    }

    Map<String, Entry> sent = new HashMap<>();
    Map<String, Map<String, Entry>> batches = new HashMap<>();
    for (Map.Entry<String, Entry> lost : select(change::lost).entrySet()) {
      for (Instance holder : change.holders(lost.getKey())) { // without any holder it stays here
        batches
            .computeIfAbsent(holder.address(), address -> new HashMap<>())
            .put(lost.getKey(), lost.getValue());
        sent.put(lost.getKey(), lost.getValue());
      }
    }
    for (String address : batches.keySet()) {
      post(address, "/_store", encode(batches.get(address)));
    }

    synchronized (this) { // a key may have come back meanwhile, or have a newer value
      sent.keySet().stream()
          .filter(change::lost)
          .forEach(key -> entries.remove(key, sent.get(key)));
    }
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), ISO_8859_1);
      Answer answer;
      try {
        answer = answer(exchange.getRequestMethod(), exchange.getRequestURI().getPath(), body);
      } catch (IllegalArgumentException e) {
        answer = new Answer(400, e.getMessage() + "\n");
      } catch (NotOwnerException e) {
        answer = new Answer(409, e.getMessage() + "\n");
      } catch (IOException | InterruptedException e) {
        answer = new Answer(503, e.getMessage() + "\n");
      }
      byte[] bytes = answer.body().getBytes(ISO_8859_1);
      exchange.sendResponseHeaders(answer.status(), bytes.length == 0 ? -1 : bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }

  private Answer answer(String method, String path, String body)
      throws IOException, InterruptedException {
    if (method.equals("POST") && path.equals("/_fetch")) {
      TokenRanges ranges = TokenRanges.parse(body);
      Ring view = me.ring().ring();
      return new Answer(200, encode(select(key -> ranges.contains(view.tokenOf(key)))));
    } else if (method.equals("POST") && path.equals("/_store")) {
      store(decode(body));
      return new Answer(204, "");
    } else if (method.equals("GET") && path.startsWith("/_local/")) {
      return new Answer(200, encode(load(path.substring("/_local/".length()))));
    } else if (method.equals("GET") && path.length() > 1) {
      return read(path.substring(1));
    } else if (method.equals("PUT") && path.length() > 1) {
      return write(path.substring(1), new Entry(micros(Instant.now()), false, body));
    } else if (method.equals("DELETE") && path.length() > 1) {
      return write(path.substring(1), new Entry(micros(Instant.now()), true, ""));
    }
    throw new IllegalArgumentException("use GET, PUT or DELETE /KEY");
  }

  /** All attempts of a write carry one version, so repeating them is harmless. */
  private KeyRouter router() {
    return me.router().timeout(ROUTE_TIMEOUT).idempotent();
  }

  private Answer write(String key, Entry entry) throws IOException, InterruptedException {
    Map<String, Entry> some = Map.of(key, entry);
    router()
        .routeAll(
            key, () -> store(some), holder -> post(holder.address(), "/_store", encode(some)));
    return new Answer(204, "");
  }

  /** Asks all holders, because one that has just gained the key may not have fetched it yet. */
  private Answer read(String key) throws IOException, InterruptedException {
    List<Entry> copies = new ArrayList<>();
    String path = "/_local/" + escape(key, UTF_8);
    router()
        .routeAll(
            key,
            () -> copies.addAll(load(key).values()),
            holder -> copies.addAll(decode(call(holder.address(), "GET", path, "")).values()));
    return copies.stream()
        .reduce(NEWER)
        .filter(newest -> !newest.deleted())
        .map(newest -> new Answer(200, newest.value()))
        .orElse(new Answer(404, ""));
  }

  /**
   * Checks and stores in one step, so that a hand-over either finds these keys or they are refused.
   */
  private synchronized void store(Map<String, Entry> some) throws NotOwnerException {
    if (!some.keySet().stream().allMatch(me::holds)) {
      throw new NotOwnerException("this process doesn't hold all of these keys");
    }
    merge(some);
  }

  private synchronized Map<String, Entry> load(String key) throws NotOwnerException {
    if (!me.holds(key)) {
      throw new NotOwnerException("this process doesn't hold this key");
    }
    return entries.containsKey(key) ? Map.of(key, entries.get(key)) : Map.of();
  }

  private synchronized void merge(Map<String, Entry> some) {
    some.forEach((key, entry) -> entries.merge(key, entry, NEWER));
  }

  private synchronized void dropOldTombstones() {
    long oldest = micros(Instant.now().minus(TOMBSTONE_TIME));
    entries.values().removeIf(entry -> entry.deleted() && entry.version() < oldest);
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  private synchronized Map<String, Entry> select(Predicate<String> wanted) {
    Map<String, Entry> some = new HashMap<>(entries);
    some.keySet().removeIf(wanted.negate());
    return some;
  }

  private String post(String address, String path, String body) throws IOException {
    return call(address, "POST", path, body);
  }

  private String call(String address, String method, String path, String body) throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + address + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(TIMEOUT)
            .build();
    HttpResponse<String> response;
    try {
      response = http.send(request, HttpResponse.BodyHandlers.ofString(ISO_8859_1));
    } catch (IOException e) {
      throw new IOException(address + ": " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while asking " + address, e);
    }
    if (response.statusCode() >= 300) {
      String why = address + " answers " + response.statusCode() + " to " + method + " " + path;
      throw response.statusCode() == 409 ? new NotOwnerException(why) : new IOException(why);
    }
    return response.body();
  }

  private static String encode(Map<String, Entry> some) {
    StringBuilder lines = new StringBuilder();
    some.forEach(
        (key, entry) -> {
          lines.append(escape(key, UTF_8)).append(' ').append(entry.version());
          lines.append(entry.deleted() ? "" : " " + escape(entry.value(), ISO_8859_1)).append('\n');
        });
    return lines.toString();
  }

  private static Map<String, Entry> decode(String lines) {
    Map<String, Entry> some = new HashMap<>();
    for (String line : lines.lines().toList()) {
      // URLDecoder is for forms, where a plus means a space.
      String[] fields = line.replace("+", "%2B").split(" ", 3);
      if (fields.length < 2) {
        throw new IllegalArgumentException("a line must be KEY VERSION VALUE, or KEY VERSION");
      }
      boolean deleted = fields.length == 2;
      String value = deleted ? "" : URLDecoder.decode(fields[2], ISO_8859_1);
      Entry entry = new Entry(Long.parseLong(fields[1]), deleted, value);
      some.put(URLDecoder.decode(fields[0], UTF_8), entry);
    }
    return some;
  }

  private static String escape(String text, Charset charset) {
    return URLEncoder.encode(text, charset).replace("+", "%20");
  }
}
