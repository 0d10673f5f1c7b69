package io.ringdaemon.daemon.hooks;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.HookConfig.Format;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Fakes for the webhooks of Slack, Discord, Teams and Google Chat, by their documented formats and
 * limits. They also refuse a message that would mention somebody or be read as markup.
 */
public final class ChatServices implements AutoCloseable {
  /** Mentions in the syntax of each service, and markup. */
  public static final String MENTIONS =
      "<!channel> <@U1> <!subteam^S> @here @everyone <@&1> <users/all> <at>a@b</at> &lt;!here&gt;"
          + " &#64;all [x](http://y) *z* \\";

  private static final Pattern MENTION = Pattern.compile("<[!@#]|<at>|<users/|@\\w|&#\\d+;");

  private final Map<Format, List<String>> shown =
      Map.of(
          Format.SLACK, new CopyOnWriteArrayList<>(),
          Format.DISCORD, new CopyOnWriteArrayList<>(),
          Format.TEAMS, new CopyOnWriteArrayList<>(),
          Format.GOOGLE_CHAT, new CopyOnWriteArrayList<>());
  private final HttpServer server;

  public ChatServices() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    shown.keySet().forEach(service -> server.createContext("/" + service, it -> take(service, it)));
    server.start();
  }

  /** One for each service. */
  public List<HookConfig> hooks() {
    String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    return Stream.of(Format.SLACK, Format.DISCORD, Format.TEAMS, Format.GOOGLE_CHAT)
        .map(it -> new HookConfig("", List.of(), url + it, it, Duration.ofMinutes(1), 0))
        .toList();
  }

  /** The messages that a reader sees, for each service. */
  public List<List<String>> channels() {
    return shown.values().stream().map(List::copyOf).toList();
  }

  private void take(Format service, HttpExchange call) throws IOException {
    try (call) {
      byte[] bytes = call.getRequestBody().readAllBytes();
      try {
        require(
            "application/json".equals(call.getRequestHeaders().getFirst("Content-Type")),
            "no JSON");
        JsonNode body = JsonMapper.shared().readTree(bytes);
        String text =
            switch (service) {
              case SLACK -> slack(body);
              case DISCORD -> discord(body, call);
              case GOOGLE_CHAT -> googleChat(body, bytes.length);
              default -> teams(body, bytes.length);
            };
        require(!MENTION.matcher(text).find(), "a mention");
        shown.getOrDefault(service, List.of()).add(text.replace(Character.toString(0x200B), ""));
        call.sendResponseHeaders(service == Format.TEAMS ? 202 : 200, -1);
      } catch (IllegalArgumentException refused) {
        call.sendResponseHeaders(400, 0);
        call.getResponseBody().write(refused.toString().getBytes(StandardCharsets.UTF_8));
      }
    }
  }

  private static String slack(JsonNode body) {
    String text = body.path("text").asString("");
    require(!text.isEmpty() && text.length() <= 40_000, "no text, or too much");
    require(text.matches("(?s)(?:[^<>&]|&(?:lt|gt|amp);)*+"), "an unescaped control character");
    require(!body.path("mrkdwn").asBoolean(true), "markup");
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
  }

  private static String discord(JsonNode body, HttpExchange call) {
    String query = String.valueOf(call.getRequestURI().getQuery());
    String agent = String.valueOf(call.getRequestHeaders().getFirst("User-Agent"));
    require(agent.matches("DiscordBot \\(.+, .+\\)"), "an unknown client");
    String content = body.path("content").asString("");
    require(!content.isEmpty() && content.length() <= 2_000, "no content, or too much");
    require(body.path("allowed_mentions").toString().equals("{\"parse\":[]}"), "mentions are on");
    require(query.contains("wait=true"), "errors wouldn't be reported");
    require(content.replaceAll("\\\\.", "").matches("[^*_~`|\\[\\\\]*"), "markup");
    return content.replaceAll("\\\\(.)", "$1");
  }

  private static String googleChat(JsonNode body, int bytes) {
    require(List.copyOf(body.propertyNames()).equals(List.of("text")), "an unknown field");
    require(bytes <= 32_000, "too large");
    return body.path("text").asString("");
  }

  private static String teams(JsonNode body, int bytes) {
    JsonNode attachment = body.at("/attachments/0");
    JsonNode block = attachment.at("/content/body/0");
    require(bytes <= 28_000, "too large");
    require(
        Stream.of(
                body.path("type"),
                attachment.path("contentType"),
                attachment.at("/content/type"),
                attachment.at("/content/version"),
                block.path("type"),
                block.at("/inlines/0/type"))
            .map(it -> it.asString(""))
            .toList()
            .equals(
                List.of(
                    "message",
                    "application/vnd.microsoft.card.adaptive",
                    "AdaptiveCard",
                    "1.2",
                    "RichTextBlock",
                    "TextRun")),
        "no card with plain text");
    return String.join("\n", attachment.at("/content/body").findValuesAsString("text"));
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalArgumentException(otherwise);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
