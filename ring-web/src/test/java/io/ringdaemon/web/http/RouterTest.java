package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.TextResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class RouterTest {
  private final Router router =
      PlainHttp.router(Metrics.noop())
          .get("/", request -> Response.text(200, "root").now())
          .get("/ring", request -> Response.text(200, "first").now())
          .get("/{name}/ring", request -> Response.text(200, request.pathParam("name")).now())
          .get("/api/ring", request -> Response.text(200, "fixed").now())
          .post("/ring", request -> Response.text(200, request.form().all("a").toString()).now())
          .get("/kv/{key...}", request -> Response.text(200, request.pathParam("key")).now())
          .get("/kv/{name}/lock", request -> Response.text(200, "lock").now())
          .get("/sick", request -> Response.text(503, "not ready").now())
          .post("/only-post", request -> Response.empty(200).now())
          .get("/broken", request -> unexpected())
          .get(
              "/late",
              request -> CompletableFuture.failedStage(new TimeoutException("nothing seen")));

  private static java.util.concurrent.CompletionStage<Response> unexpected() {
    throw new IllegalStateException("secret");
  }

  private TextResponse ask(String method, String target) {
    return ask(PlainHttp.request(method, target, Map.of(), "", "1.2.3.4"));
  }

  private TextResponse ask(Request request) {
    return TextResponse.of(router.handle(request).toCompletableFuture().join());
  }

  @Test
  void parametersAreDecodedAfterThePathIsSplit() {
    assertThat(ask("GET", "/a%2Fb%20c+d/ring").body()).isEqualTo("a/b c+d");
  }

  @Test
  void fixedSegmentGoesBeforeAParameter() {
    assertThat(ask("GET", "/api/ring").body()).isEqualTo("fixed");
    assertThat(ask("GET", "/other/ring/").body()).isEqualTo("other");
    assertThat(ask("GET", "/").body()).isEqualTo("root");
  }

  @Test
  void restOfThePathKeepsItsSlashes() {
    assertThat(ask("GET", "/kv/a/b/").body()).isEqualTo("a/b/");
    assertThat(ask("GET", "/kv/a%2Fb//c+d").body()).isEqualTo("a/b//c+d");
    assertThat(ask("GET", "/kv/").body()).isEmpty();
    assertThat(ask("GET", "/kv").status()).isEqualTo(200);
    assertThat(ask("GET", "/kv/a/lock").body()).isEqualTo("lock");
    assertThat(ask("OPTIONS", "/kv/a/b").headers()).containsEntry("Allow", "GET, HEAD, OPTIONS");
  }

  @Test
  void headGoesWhereGetGoes() {
    assertThat(ask("HEAD", "/ring").status()).isEqualTo(200);
  }

  @Test
  void optionsHasTheStatusOfGetBecauseLoadBalancersCheckServersWithIt() {
    assertThat(ask("OPTIONS", "/sick"))
        .isEqualTo(
            new TextResponse(
                503,
                Map.of("Content-Type", "text/plain; charset=utf-8", "Allow", "GET, HEAD, OPTIONS"),
                ""));
    assertThat(ask("OPTIONS", "/late").status()).isEqualTo(504);
    assertThat(ask("OPTIONS", "/nothing").status()).isEqualTo(404);
    assertThat(ask("OPTIONS", "/only-post").status()).isEqualTo(204);
  }

  @Test
  void otherMethodsAreToldWhatIsAllowed() {
    TextResponse refused = ask("DELETE", "/ring");

    assertThat(refused.status()).isEqualTo(405);
    assertThat(refused.headers()).containsEntry("Allow", "GET, HEAD, POST, OPTIONS");
    assertThat(ask("OPTIONS", "/ring").headers())
        .containsEntry("Allow", "GET, HEAD, POST, OPTIONS");
    assertThat(ask("OPTIONS", "*").status()).isEqualTo(204);
  }

  @Test
  void unknownPathsAndEmptyParametersAreNotFound() {
    assertThat(ask("GET", "/nothing").status()).isEqualTo(404);
    assertThat(ask("GET", "//ring").status()).isEqualTo(404);
  }

  @Test
  void malformedEscapeIsABadRequest() {
    assertThat(ask("GET", "/%zz/ring").status()).isEqualTo(400);
  }

  @Test
  void unexpectedFailureShowsNothingOfItself() {
    TextResponse failed = ask("GET", "/broken");

    assertThat(failed.status()).isEqualTo(500);
    assertThat(failed.body()).doesNotContain("secret");
  }

  @Test
  void anErrorPageThatFailsLeavesNobodyWithoutAnAnswer() {
    Router broken =
        new Router(
            CsrfGuard.anyHost(),
            PlainHttp.gate(Metrics.noop()),
            (request, problem) -> {
              throw new IllegalStateException("no page");
            },
            Metrics.noop(),
            PlainHttp.TIMERS);

    assertThat(broken.handle(PlainHttp.request("GET", "/nothing", Map.of(), "", "1.2.3.4")))
        .isCompletedExceptionally();
  }

  @Test
  void timeoutOfAChangeIsAGatewayTimeout() {
    assertThat(ask("GET", "/late").status()).isEqualTo(504);
  }

  @Test
  void formFieldsMayRepeat() {
    Map<String, String> type = Map.of("content-type", "application/x-www-form-urlencoded");
    Request request = PlainHttp.request("POST", "/ring", type, "a=1&b=2&a=%26+x&a=y#;z", "1.2.3.4");

    assertThat(ask(request).body()).isEqualTo("[1, & x, y#;z]");
  }

  @Test
  void tooManyFieldsAreRefused() {
    Map<String, String> type = Map.of("content-type", "application/x-www-form-urlencoded");
    Request request = PlainHttp.request("POST", "/ring", type, "a&".repeat(20_001), "1.2.3.4");

    assertThat(ask(request).status()).isEqualTo(400);
  }
}
