import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.client.Handover;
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
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/**
 * A cache that keeps each key on two hosts, and loses none when its processes are restarted one
 * after the other.
 *
 * <pre>
 * java -cp 'ring-daemon/target/lib/*' docs/examples/ShardedCache.java 9000     (on each host)
 * curl -X PUT -d Alice http://127.0.0.1:9000/user-17
 * curl http://127.0.0.1:9000/user-17                          (ask any process)
 * </pre>
 *
 * <p>The processes send each other lines of "KEY VERSION
 * VALUE", with KEY and VALUE percent-encoded. sharded_cache.py does the same, so both can share a
 * ring. Unlike a real cache, it has no authentication and never evicts a key.
 */
public final class ShardedCache {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * The version is the time of the write in Unix microseconds. Each char of the value is a byte.
   */
  private record Entry(long version, String value) {}

  private record Answer(int status, String body) {}

  private static final BinaryOperator<Entry> NEWER =
      BinaryOperator.maxBy(Comparator.comparingLong(Entry::version).thenComparing(Entry::value));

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
    me.ready();
  }

  private void leave() {
    try {
      me.leave();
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
      } catch (IOException e) {
        answer = new Answer(503, e.getMessage() + "\n");
      }
      byte[] bytes = answer.body().getBytes(ISO_8859_1);
      exchange.sendResponseHeaders(answer.status(), bytes.length == 0 ? -1 : bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }

  private Answer answer(String method, String path, String body) throws IOException {
    if (method.equals("POST") && path.equals("/_fetch")) {
      TokenRanges ranges = TokenRanges.parse(body);
      Ring view = me.ring().ring();
      return new Answer(200, encode(select(key -> ranges.contains(view.tokenOf(key)))));
    } else if (method.equals("POST") && path.equals("/_store")) {
      return store(decode(body));
    } else if (method.equals("GET") && path.startsWith("/_local/")) {
      return local(path.substring("/_local/".length()));
    } else if (method.equals("GET") && path.length() > 1) {
      return get(path.substring(1));
    } else if (method.equals("PUT") && path.length() > 1) {
      return put(path.substring(1), body);
    }
    throw new IllegalArgumentException("use GET /KEY or PUT /KEY");
  }

  private Answer put(String key, String value) throws IOException {
    List<Instance> holders = me.holders(key);
    if (holders.isEmpty()) {
      throw new IOException("no process holds this key");
    }
    long version = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    for (Instance holder : holders) {
      post(holder.address(), "/_store", encode(Map.of(key, new Entry(version, value))));
    }
    return new Answer(204, "");
  }

  private Answer get(String key) {
    int status = 503;
    for (Instance holder : me.holders(key)) {
      try {
        Answer answer = call(holder.address(), "GET", "/_local/" + escape(key, UTF_8), "");
        if (answer.status() == 200) {
          return answer;
        }
        status = 404; // a holder that is JOINING may not have fetched it yet, so ask the others
      } catch (IOException e) {
        // the next holder has a copy
      }
    }
    return new Answer(status, "");
  }

  /**
   * Checks and stores in one step, so that a hand-over either finds these keys or they are refused.
   */
  private synchronized Answer store(Map<String, Entry> some) {
    if (!some.keySet().stream().allMatch(me::holds)) {
      return new Answer(409, "this process doesn't hold all of these keys\n");
    }
    merge(some);
    return new Answer(204, "");
  }

  private synchronized void merge(Map<String, Entry> some) {
    some.forEach((key, entry) -> entries.merge(key, entry, NEWER));
  }

  private synchronized Answer local(String key) {
    Entry entry = entries.get(key);
    return entry == null ? new Answer(404, "") : new Answer(200, entry.value());
  }

  private synchronized Map<String, Entry> select(Predicate<String> wanted) {
    Map<String, Entry> some = new HashMap<>(entries);
    some.keySet().removeIf(wanted.negate());
    return some;
  }

  private String post(String address, String path, String body) throws IOException {
    Answer answer = call(address, "POST", path, body);
    if (answer.status() >= 300) {
      throw new IOException(address + " answers " + answer.status() + " to POST " + path);
    }
    return answer.body();
  }

  private Answer call(String address, String method, String path, String body) throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + address + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(TIMEOUT)
            .build();
    try {
      var response = http.send(request, HttpResponse.BodyHandlers.ofString(ISO_8859_1));
      return new Answer(response.statusCode(), response.body());
    } catch (IOException e) {
      throw new IOException(address + ": " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while asking " + address, e);
    }
  }

  private static String encode(Map<String, Entry> some) {
    StringBuilder lines = new StringBuilder();
    some.forEach(
        (key, entry) ->
            lines.append(
                escape(key, UTF_8)
                    + " "
                    + entry.version()
                    + " "
                    + escape(entry.value(), ISO_8859_1)
                    + "\n"));
    return lines.toString();
  }

  private static Map<String, Entry> decode(String lines) {
    Map<String, Entry> some = new HashMap<>();
    for (String line : lines.lines().toList()) {
      // URLDecoder is for forms, where a plus means a space.
      String[] fields = line.replace("+", "%2B").split(" ", -1);
      if (fields.length != 3) {
        throw new IllegalArgumentException("a line must be KEY VERSION VALUE");
      }
      Entry entry = new Entry(Long.parseLong(fields[1]), URLDecoder.decode(fields[2], ISO_8859_1));
      some.put(URLDecoder.decode(fields[0], UTF_8), entry);
    }
    return some;
  }

  private static String escape(String text, Charset charset) {
    return URLEncoder.encode(text, charset).replace("+", "%20");
  }
}
