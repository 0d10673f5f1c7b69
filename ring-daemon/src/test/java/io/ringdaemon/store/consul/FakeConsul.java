package io.ringdaemon.store.consul;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.http.HttpLimits;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Sessions and one locked key, as Consul has them. Nothing expires by itself, and requests fail
 * when a test says so. {@link ConsulServer} is a real one.
 */
final class FakeConsul implements AutoCloseable {
  private final HttpServer server;
  private final int port;
  private final Set<String> sessions = new LinkedHashSet<>();
  private final List<String> requests = new ArrayList<>();
  private String holder = "";
  private byte[] value = {};
  private long revision = 1;
  private boolean exists;
  private int created;
  private int failing;
  private boolean faster;
  private Consumer<String> listener = url -> {};

  FakeConsul() {
    server = new HttpServer(this::handle, Metrics.noop(), HttpLimits.DEFAULTS, Optional::empty);
    port = server.start("127.0.0.1", 0).toCompletableFuture().join().getPort();
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  /** The next {@code count} requests fail with status 500. */
  synchronized void fail(int count) {
    failing = count;
  }

  /** Tells {@code listener} the URL of each request before it is answered. */
  synchronized void beforeAnswer(Consumer<String> listener) {
    this.listener = listener;
  }

  /** Gives the key to {@code session}, whoever had it. */
  synchronized void give(String session) {
    holder = session;
    exists = true;
    revision++;
  }

  /** Another session acquires the key just before the next one that asks for it. */
  synchronized void beFaster() {
    faster = true;
  }

  /** The holder writes the key again, as it does to show that it is alive. */
  synchronized void renewKey() {
    revision++;
  }

  /** Ends all sessions, as an operator can. */
  synchronized void endSessions() {
    sessions.clear();
    holder = "";
  }

  synchronized Set<String> sessions() {
    return Set.copyOf(sessions);
  }

  synchronized String holder() {
    return holder;
  }

  /** How many requests had {@code text} in their URL. */
  synchronized long count(String text) {
    return requests.stream().filter(request -> request.contains(text)).count();
  }

  private CompletionStage<Response> handle(Request request) {
    String url =
        Stream.of("acquire", "release", "cas")
            .filter(request.query()::has)
            .map(name -> request.path() + "?" + name + "=" + request.query().text(name))
            .findFirst()
            .orElse(request.path());
    return request
        .reader()
        .read()
        .thenApply(body -> {
          String answer = answer(request.method(), url, body.array());
          int status = answer.equals("failed") ? 500 : answer.isEmpty() ? 404 : 200;
          return Response.json(status, answer)
              .with("X-Consul-Index", Long.toString(Math.max(1, revision)));
        });
  }

  /** Empty: status 404. */
  private synchronized String answer(String method, String url, byte[] sent) {
    requests.add(method + " " + url);
    listener.accept(url);
    if (failing > 0) {
      failing--;
      return "failed";
    }
    String last = url.replaceAll(".*[/=]", "");
    if (url.endsWith("/session/create")) {
      String id = "session-" + ++created;
      sessions.add(id);
      return "{\"ID\":\"" + id + "\"}";
    }
    if (url.contains("/session/renew/")) {
      return sessions.contains(last) ? "[]" : "";
    }
    if (url.contains("/session/destroy/")) {
      sessions.remove(last);
      holder = holder.equals(last) ? "" : holder;
      return "true";
    }
    if (url.contains("?acquire=")) {
      if (faster) {
        faster = false;
        give("another");
      }
      boolean acquired = sessions.contains(last) && (holder.isEmpty() || holder.equals(last));
      if (acquired) {
        give(last);
        value = sent;
      }
      return Boolean.toString(acquired);
    }
    if (url.contains("?release=")) {
      boolean released = holder.equals(last);
      holder = released ? "" : holder;
      return Boolean.toString(released);
    }
    if (method.equals("DELETE")) {
      boolean deleted = last.equals(Long.toString(revision));
      exists &= !deleted;
      holder = deleted ? "" : holder;
      return Boolean.toString(deleted);
    }
    return exists
        ? "[{\"Key\":\"lock\",\"ModifyIndex\":%d,\"Session\":\"%s\",\"Value\":\"%s\"}]"
            .formatted(revision, holder, Base64.getEncoder().encodeToString(value))
        : "";
  }

  @Override
  public void close() {
    server.stop();
  }
}
