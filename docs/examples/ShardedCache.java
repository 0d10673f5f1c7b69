import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.client.RingClient;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.KeyMove;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/**
 * A cache whose entries are spread over all hosts. Each host runs one of these beside its daemon. A
 * request may go to any host; the value is computed and kept by the owner of its key.
 *
 * <pre>
 * scripts/local-cluster
 * java -cp CLASSPATH docs/examples/ShardedCache.java http://127.0.0.1:7980     (and 7981, 7982)
 * curl http://127.0.0.1:8980/user-17
 * </pre>
 *
 * <p>docs/clients.md says what CLASSPATH is. The cache listens on the daemon's port plus 1000. A
 * real application sets the daemon's option {@code instance_port} to its own port instead.
 */
public final class ShardedCache {
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final RingClient ring;
  private final Map<String, String> entries = new ConcurrentHashMap<>();
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(PATIENCE).build();

  private ShardedCache(RingClient ring) {
    this.ring = ring;
  }

  public static void main(String[] args) throws Exception {
    RingClient ring = RingClient.builder("default").daemon(args[0]).connect();
    ring.await(Duration.ofSeconds(30));
    ShardedCache cache = new ShardedCache(ring);
    ring.onKeysMoved(cache::onKeysMoved);

    HttpServer server = HttpServer.create(address(URI.create(args[0]).getPort()), 0);
    server.createContext("/", cache::answer);
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
    System.out.println(ring.selfId() + " listens on port " + server.getAddress().getPort());
  }

  private static InetSocketAddress address(int daemonPort) {
    return new InetSocketAddress("127.0.0.1", daemonPort + 1000);
  }

  private void answer(HttpExchange exchange) throws IOException {
    String key = exchange.getRequestURI().getPath().substring(1);
    boolean forwarded = exchange.getRequestHeaders().containsKey("X-Forwarded");
    byte[] value = (get(key, forwarded) + "\n").getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(200, value.length);
    try (OutputStream body = exchange.getResponseBody()) {
      body.write(value);
    }
  }

  private String get(String key, boolean forwarded) {
    Instance owner = ring.owner(key);
    // While hosts come and go, two of them can disagree for a moment: forward only once.
    if (forwarded || owner.id().equals(ring.selfId())) {
      return entries.computeIfAbsent(key, this::compute);
    }
    try {
      return askOwner(owner, key);
    } catch (IOException gone) {
      return compute(key); // the ring will name another owner soon
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Something slow, in a real application. */
  private String compute(String key) {
    return "value of " + key + " from " + ring.selfId();
  }

  private String askOwner(Instance owner, String key) throws IOException, InterruptedException {
    int port = URI.create("http://" + owner.address()).getPort();
    String path = "/" + URLEncoder.encode(key, StandardCharsets.UTF_8);
    URI uri = URI.create("http://127.0.0.1:" + address(port).getPort() + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri).header("X-Forwarded", "yes").timeout(PATIENCE).build();
    return http.send(request, HttpResponse.BodyHandlers.ofString()).body().strip();
  }

  /** Drops what other hosts keep from now on, and prints who took over how much. */
  private void onKeysMoved(List<KeyMove> moves) {
    Map<String, Double> shares = new TreeMap<>();
    for (KeyMove move : moves) {
      String hosts =
          name(move.from().map(Instance::id)) + " -> " + name(move.to().map(Instance::id));
      shares.merge(hosts, move.share(), Double::sum);
    }
    shares.forEach(
        (hosts, share) ->
            System.out.println(
                String.format(Locale.ROOT, "moved %s: %.1f %% of all keys", hosts, share * 100)));

    int before = entries.size();
    entries.keySet().removeIf(key -> moves.stream().anyMatch(move -> isLost(move, key)));
    System.out.println("dropped " + (before - entries.size()) + " entries, kept " + entries.size());
  }

  private boolean isLost(KeyMove move, String key) {
    return move.contains(ring.ring().tokenOf(key))
        && move.to().filter(owner -> owner.id().equals(ring.selfId())).isEmpty();
  }

  private static String name(Optional<String> id) {
    return id.orElse("nobody");
  }
}
