package io.ringdaemon.web;

import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.Gate;
import io.ringdaemon.web.http.LocalRights;
import io.ringdaemon.web.http.PlainHttp;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** All routes over a fake service, asked without a socket. */
public final class Site {
  public final FakeService service;
  public final Router router;
  private Driver driver = new Driver() {};

  /** Runs the loop of features that need one. */
  public interface Driver {
    /** Passes a request to the routes. */
    default <T> T begin(Supplier<T> request) {
      return request.get();
    }

    default <T> T await(CompletionStage<T> answer) {
      return answer.toCompletableFuture().join();
    }
  }

  public Site(FakeService service) {
    this(service, Accounts.NOT_NEEDED);
  }

  public Site(FakeService service, Accounts accounts) {
    this(service, accounts, Optional.empty());
  }

  Site(FakeService service, Accounts accounts, Optional<LocalRights> localRights) {
    this.service = service;
    var metrics = new PrometheusMetrics();
    this.router =
        WebRoutes.of(
            service,
            metrics,
            CsrfGuard.anyHost(),
            new Gate(() -> accounts, localRights, metrics, PlainHttp.TIMERS),
            PlainHttp.TIMERS);
  }

  public Site drivenBy(Driver next) {
    driver = next;
    return this;
  }

  /** As a browser does. */
  public TextResponse page(String target) {
    return ask("GET", target, Map.of("accept", "text/html,*/*"), "");
  }

  public TextResponse get(String target) {
    return ask("GET", target, Map.of(), "");
  }

  public TextResponse delete(String target) {
    return ask("DELETE", target, Map.of(), "");
  }

  public TextResponse postJson(String target, String body) {
    return ask("POST", target, Map.of("content-type", "application/json"), body);
  }

  /** Fields are pairs of name and value. */
  public TextResponse form(String target, String... fields) {
    StringBuilder body = new StringBuilder();
    for (int i = 0; i < fields.length; i += 2) {
      body.append(i == 0 ? "" : "&")
          .append(fields[i])
          .append('=')
          .append(URLEncoder.encode(fields[i + 1], StandardCharsets.UTF_8));
    }
    return ask(
        "POST",
        target,
        Map.of("content-type", "application/x-www-form-urlencoded", "accept", "text/html"),
        body.toString());
  }

  public TextResponse ask(String method, String target, Map<String, String> headers, String body) {
    return TextResponse.of(driver.await(begin(method, target, headers, body)));
  }

  public CompletableFuture<Response> begin(
      String method, String target, Map<String, String> headers, String body) {
    return driver.begin(() ->
        router
            .handle(PlainHttp.request(method, target, headers, body, "192.0.2.1"))
            .toCompletableFuture());
  }
}
