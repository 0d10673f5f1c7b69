package io.ringdaemon.daemon.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.client.internal.DaemonTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;

/** Answers as a daemon does, with what a test told it; everything else is not found. */
public final class FakeDaemon implements AutoCloseable {
  private record Canned(int status, Supplier<String> body) {}

  private final HttpServer server;
  private final Map<String, Queue<Canned>> answers = new HashMap<>();
  private final List<String> requests = Collections.synchronizedList(new ArrayList<>());
  private volatile long lastRequestAt;
  private volatile boolean isConcurrent;
  private String version = "0.1.0";
  private String type = "application/json";

  public FakeDaemon() {
    this(0);
  }

  public FakeDaemon(int port) {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    } catch (IOException noPort) {
      throw new UncheckedIOException(noPort);
    }
    server.createContext("/", this::handle);
    server.setExecutor(exchange -> {
      if (isConcurrent) {
        Thread.startVirtualThread(exchange);
      } else {
        exchange.run();
      }
    });
    server.start();
    answer("GET /version", 200, "{\"version\":\"0.1.0\"}");
  }

  /**
   * The next answer to {@code request}, such as {@code GET /version}; the last one told stays. If
   * it has no query, it also answers requests with one, unless they have answers of their own.
   */
  public FakeDaemon answer(String request, int status, String body) {
    return answer(request, status, () -> body);
  }

  /** The same with a body that is made for each request. */
  public FakeDaemon answer(String request, int status, Supplier<String> body) {
    answers
        .computeIfAbsent(request, key -> new ArrayDeque<>())
        .add(new Canned(status, () -> body.get().replace('\'', '"')));
    return this;
  }

  /** Drops the answers to {@code request} that were told so far. */
  public FakeDaemon forget(String request) {
    answers.remove(request);
    return this;
  }

  /** From now on nothing says that this is a ring-daemon. */
  public FakeDaemon foreign() {
    version = "";
    return this;
  }

  /** From now on a slow answer holds up no other. */
  public FakeDaemon concurrent() {
    isConcurrent = true;
    return this;
  }

  public FakeDaemon contentType(String other) {
    type = other;
    return this;
  }

  public DaemonClient client() {
    return client(new PatientTicker());
  }

  public DaemonClient client(Ticker ticker) {
    return new DaemonClient(
        DaemonOptions.find(DaemonOptions.finder(url())), Patience.WITHOUT_RESTART, ticker);
  }

  public String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** When the last request arrived, in {@link System#nanoTime}. */
  public long lastRequestAt() {
    return lastRequestAt;
  }

  /** What was asked so far, with bodies. */
  public List<String> requests() {
    return List.copyOf(requests);
  }

  private void handle(HttpExchange exchange) throws IOException {
    lastRequestAt = System.nanoTime();
    String request = exchange.getRequestMethod() + " " + exchange.getRequestURI();
    String sent = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    requests.add(sent.isEmpty() ? request : request + " " + sent);
    Queue<Canned> toAny = answers.getOrDefault(request.replaceAll("\\?.*", ""), new ArrayDeque<>());
    Queue<Canned> told = answers.getOrDefault(request, toAny);
    Canned answer = told.size() > 1 ? told.poll() : told.peek();
    if (answer == null) {
      answer =
          new Canned(
              404, () -> "{\"title\":\"Not found\",\"detail\":\"no such thing: " + request + "\"}");
    }
    if (!version.isEmpty()) {
      exchange.getResponseHeaders().set(DaemonTransport.HEADER, version);
    }
    exchange
        .getResponseHeaders()
        .set("Content-Type", answer.status < 400 ? type : "application/problem+json");
    exchange.getResponseHeaders().set("X-Ring-Index", "7");
    byte[] body = answer.body.get().getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(answer.status, body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
