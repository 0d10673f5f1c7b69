package io.ringdaemon.daemon.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.HookConfig.Format;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Requests go only to fakes on loopback. Those for real services are made, but not sent. */
@Timeout(120)
class WebhookTest {
  private static ObjectNode event(String text) {
    return JsonMapper.shared().createObjectNode().put("reason", text).put("text", text);
  }

  private static HookConfig hook(String url, Format format) {
    return new HookConfig("", List.of(), url, format, Duration.ofMinutes(1), 0);
  }

  private static Result send(HookConfig hook, String text) {
    return RealHooks.RUN.run(hook, Map.of(), event(text));
  }

  private static List<List<String>> shownInChats(String text) {
    try (ChatServices chats = new ChatServices()) {
      for (HookConfig hook : chats.hooks()) {
        assertThat(send(hook, text)).as(hook.webhook()).isEqualTo(new Result(Result.Kind.OK, ""));
      }
      return chats.channels();
    }
  }

  @Test
  void chatsShowATextAsItIsInOneLineAndMentionNobody() {
    assertThat(shownInChats(ChatServices.MENTIONS + "\n# ü"))
        .containsOnly(List.of(ChatServices.MENTIONS + " # ü"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"*", "@", "<", "&", "\"", "😀"})
  void aLongTextIsCutToFitEveryChat(String character) {
    assertThat(shownInChats(character.repeat(50_000)))
        .containsOnly(List.of(character.repeat(990) + "…"));
  }

  @ParameterizedTest
  @CsvSource({
    "https://hooks.slack.com/services/T/B/x, AUTO, text mrkdwn unfurl_links unfurl_media",
    "https://hooks.slack.com/services/T/B/x, JSON, reason text",
    "https://hooks.slack.com/triggers/T/1/x, AUTO, reason text",
    "https://Discord.com/api/webhooks/1/x?thread_id=2, AUTO, content flags allowed_mentions",
    "https://ptb.discordapp.com:443/api/v10/webhooks/1/x/, AUTO, content flags allowed_mentions",
    "https://discord.com/api/webhooks/1/x/slack, AUTO, text mrkdwn unfurl_links unfurl_media",
    "https://a.webhook.office.com/webhookb2/x, AUTO, type attachments",
    "https://a.westus.logic.azure.com:443/workflows/x, AUTO, reason text type attachments",
    "https://a.b.environment.api.powerplatform.com/x?sig=y, AUTO, reason text type attachments",
    "https://a.chinaeast.logic.azure.cn/workflows/x, AUTO, reason text type attachments",
    "https://a.api.gov.powerplatform.microsoft.us/powerautomate/automations/direct/x, AUTO, reason text type attachments",
    "https://a.api.appsplatform.us:443/powerautomate/automations/direct/x, AUTO, reason text type attachments",
    "https://chat.googleapis.com/v1/spaces/A/messages?key=k&token=t, AUTO, text",
    "https://notdiscord.com/api/webhooks/1/x, AUTO, reason text",
    "http://my_app:9000, AUTO, reason text"
  })
  void theUrlDecidesUnlessAFormatIsSet(String url, Format format, String fields) {
    JsonNode body =
        JsonMapper.shared().readTree(Webhook.of(hook(url, format), List.of(event("a"))).body());
    assertThat(body.propertyNames()).containsExactly(fields.split(" "));
  }

  @ParameterizedTest
  @CsvSource({"#a, wait=true", "?thread_id=2, thread_id=2&wait=true", "?wait=false, wait=false"})
  void discordIsAskedToConfirm(String end, String query) {
    HookConfig hook = hook("https://discord.com/api/webhooks/1/x" + end, Format.AUTO);
    assertThat(Webhook.of(hook, List.of(event("a"))).url().uri()).hasQuery(query);
  }

  @Test
  void otherReceiversGetExactFieldsAndATextWithoutMentions() {
    Webhook request =
        Webhook.of(hook("http://a/", Format.AUTO), List.of(event(ChatServices.MENTIONS)));
    JsonNode body = JsonMapper.shared().readTree(request.body());
    assertThat(body.path("reason").asString()).isEqualTo(ChatServices.MENTIONS);
    assertThat(body.path("text").asString()).doesNotContainPattern("<[!@a]|@\\w|&#|&lt;");
  }

  @Test
  void aRefusalShowsItsReasonInOneShortLineWithoutTheSecrets() throws IOException {
    assertThat(failure(400, "no_text")).isEqualTo("status 400: no_text");
    assertThat(failure(404, "")).isEqualTo("status 404");
    assertThat(failure(400, "{\n  \"code\": \u001b[2J1\n}"))
        .isEqualTo("status 400: { \"code\": ?[2J1 }");
    assertThat(failure(500, "x".repeat(1 << 20))).isEqualTo("status 500: " + "x".repeat(200) + "…");
    assertThat(
            failure(404, "<html><head><title>E</title></head><pre>Cannot POST /hook/s3cret</pre>"))
        .isEqualTo("status 404: Cannot POST <hidden>");
    assertThat(failure(401, "hook s3cret has no signature abcdefghijk"))
        .isEqualTo("status 401: hook <hidden> has no signature <hidden>");
    assertThat(failure(200, "Microsoft Teams endpoint returned HTTP error 429"))
        .isEqualTo("refused: Microsoft Teams endpoint returned HTTP error 429");
    assertThat(failure(200, "ok")).isEmpty();
  }

  private static String failure(int status, String answer) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        call -> {
          try (call) {
            call.getRequestBody().readAllBytes();
            call.sendResponseHeaders(status, 0);
            call.getResponseBody().write(answer.getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
    try {
      String url = "http://127.0.0.1:" + server.getAddress().getPort();
      return send(hook(url + "/hook/s3cret?sig=abcdefghijk", Format.AUTO), "a").detail();
    } finally {
      server.stop(0);
    }
  }
}
