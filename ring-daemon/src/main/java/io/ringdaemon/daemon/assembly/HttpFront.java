package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.ServerConfig;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.daemon.node.Machine;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.lock.LockKeeper;
import io.ringdaemon.web.http.ConsulDialect;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpLimits;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Timers;
import io.ringdaemon.web.page.BarePage;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Opens the HTTP port early in the start, and answers by itself until the routes are there. */
final class HttpFront {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int MAX_LOCK_CLIENTS = 16_384;

  private HttpFront() {}

  /** Blocks, and returns {@code host:port} as bound. */
  static String listen(
      DaemonConfig config,
      CompletableFuture<HttpHandler> routes,
      HttpCredentials credentials,
      Machine machine,
      Parts parts) {
    ServerConfig server = config.server();
    warnOfPlainText(server);
    Machine.Listener http =
        parts.addAsync(
            machine.listen(
                server, handler(routes, machine.threads()), limits(config), credentials::tls),
            it -> it.stop().get());
    credentials.listen(http.closeStreams());
    return new HostPort(server.httpListenAddress(), http.port()).toString();
  }

  /** Where people find this daemon's pages, without a slash at the end. */
  static String url(NodeContext node) {
    HostPort bound = HostPort.parse(node.httpAddress()).orElseThrow();
    boolean isWildcard = Set.of("", "0.0.0.0", "::").contains(bound.host());
    return (node.config().server().tls() ? "https://" : "http://")
        + new HostPort(isWildcard ? node.host() : bound.host(), bound.port());
  }

  /** Each client that waits for a lock has a connection. */
  private static HttpLimits limits(DaemonConfig config) {
    return config.locks().enabled()
        ? HttpLimits.DEFAULTS.withConnections(MAX_LOCK_CLIENTS)
        : HttpLimits.DEFAULTS;
  }

  /** Browsers load the page again by themselves. */
  private static Response starting(Request early) {

    String detail = "this daemon is starting";
    return (early.accepts("text/html")
            ? Response.html(503, BarePage.render("Starting", detail)).with("Refresh", "1")
            : Response.problem(503, detail))
        .with("Retry-After", "1");
  }

  /** Consul's clients expect to wait, and try again only after status 500, some without a pause. */
  private static CompletionStage<Response> onceStarted(
      CompletableFuture<HttpHandler> routes, Threads threads, Request early) {
    HttpHandler tooLate =
        late -> Response.text(500, LockKeeper.NO_LEADER).with("Retry-After", "1").now();
    return threads
        .orDefault(routes.copy(), tooLate, Duration.ofSeconds(7))
        .thenCompose(handler -> handler.handle(early));
  }

  /** The routes, once they are there; until then only {@code /live} is answered. */
  private static HttpHandler handler(CompletableFuture<HttpHandler> routes, Threads threads) {
    HttpHandler starting =
        early ->
            (early.path().equals("/live") ? Response.text(200, "live\n") : starting(early)).now();
    return new HttpHandler() {
      @Override
      public CompletionStage<Response> handle(Request request) {
        return !routes.isDone() && ConsulDialect.appliesTo(request.path())
            ? onceStarted(routes, threads, request)
            : routes.getNow(starting).handle(request);
      }

      @Override
      public boolean isUrgent(Request request) {
        return routes.getNow(starting).isUrgent(request);
      }
    };
  }

  static Timers timers(Threads threads) {
    return new Timers() {
      @Override
      public long nanoTime() {
        return threads.nanoTime();
      }

      @Override
      public Executor after(Duration delay) {
        return task -> {
          var _ = threads.after(delay, task);
        };
      }
    };
  }

  private static void warnOfPlainText(ServerConfig server) {
    boolean exposed = !HostPort.isLoopback(server.httpListenAddress());
    if (exposed && server.credentials() && !server.tls()) {
      LOG.log(
          Level.WARNING,
          "Credentials cross the network in plain text: set server.tls_cert_path, or put TLS before"
              + " HTTP.");
    }
  }

  /**
   * Protects against DNS rebinding. Where accounts exist, programs on other hosts may use any name.
   */
  static CsrfGuard guard(DaemonConfig config) {
    ServerConfig server = config.server();
    Set<String> names = new LinkedHashSet<>(server.httpAllowedHosts());
    names.add(server.httpListenAddress());
    names.add(config.nodeName());
    HostName.find().ifPresent(names::add);
    names.add(config.memberlist().advertiseAddr());
    config.rings().values().forEach(ring -> names.add(ring.instanceAddr()));
    names.remove("");
    return server.credentials() && !HostPort.isLoopback(server.httpListenAddress())
        ? CsrfGuard.onlyHostsWithoutCredentials(names)
        : CsrfGuard.onlyHosts(names);
  }
}
