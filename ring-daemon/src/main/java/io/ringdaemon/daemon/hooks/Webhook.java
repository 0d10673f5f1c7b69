package io.ringdaemon.daemon.hooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.daemon.config.Version;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.daemon.process.HttpUrl;
import io.ringdaemon.daemon.process.RetryAfter;
import io.ringdaemon.text.Printable;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The request that reports events to a webhook's receiver, and the meaning of its answer.
 *
 * <p>An event's {@code text} contains what users have chosen, such as names and reasons. In no
 * format can it mention anybody. Chats show it without markup, apart from Google Chat, which has no
 * way to turn that off.
 */
record Webhook(Optional<Chat> chat, HttpUrl url, String body) {
  /** What can begin a mention: {@code @here}, {@code <!channel>}, {@code <at>}, or an entity. */
  private static final Pattern MENTION = Pattern.compile("[@<](?=\\S)|&(?=#?\\w+;)");

  private static final String ZERO_WIDTH_SPACE = Character.toString(0x200B);
  private static final Pattern DISCORD_MARKUP = Pattern.compile("[\\\\*_~`|\\[\\]]");

  /** Escaping doubles a text at most, and Discord, which takes least, takes 2,000 characters. */
  private static final int MAX_CHAT_TEXT = 990;

  private static final int MAX_DISCORD_TEXT = 2_000;

  /** Slack advises against longer messages. */
  private static final int MAX_JOINED_TEXT = 4_000;

  /** Teams takes 28 KB. */
  private static final int MAX_JOINED_BYTES = 25_000;

  /** Discord may block clients that don't name themselves in this form. */
  private static final Map<String, String> DISCORD_HEADERS =
      Map.of("User-Agent", "DiscordBot (ring-daemon, %s)".formatted(Version.text()));

  /** A receiver can't ask for a longer pause. */
  private static final Duration MAX_PAUSE = Duration.ofHours(1);

  /** Discord's flag for a message without previews of links. */
  private static final int SUPPRESS_EMBEDS = 1 << 2;

  /** A connector of Teams reports errors with the status 200. */
  private static final Pattern TEAMS_ERROR =
      Pattern.compile(
          "Webhook message delivery failed|Microsoft Teams endpoint returned HTTP error");

  private static final Pattern HTML_MARKUP =
      Pattern.compile("(?is)<(head|style|script)\\b.*?(</\\1>|$)|<(?!hidden>)[^<>]*(>|$)");
  private static final int MAX_REASON = 200;

  /**
   * Each event has the fields for programs, and a sentence for people in {@code text}. There may be
   * several if {@link #canJoin} says so.
   */
  static Webhook of(HookConfig hook, List<ObjectNode> events) {
    HttpUrl url = HttpUrl.of(URI.create(hook.webhook()));
    Optional<Chat> chat = Chat.of(hook);
    ObjectNode body =
        chat.map(it -> message(it, events)).orElseGet(() -> fields(events.getFirst()));
    return new Webhook(
        chat, chat.equals(Optional.of(Chat.DISCORD)) ? confirmed(url) : url, body.toString());
  }

  /** Whether these events fit into one message, a line each. Only chats get such messages. */
  static boolean canJoin(HookConfig hook, List<ObjectNode> events) {
    return Chat.of(hook)
        .filter(chat ->
            chat.isDiscord()
                ? escaped(lines(events)).length() <= MAX_DISCORD_TEXT
                : lines(events).length() <= MAX_JOINED_TEXT)
        .filter(chat -> message(chat, events).toString().getBytes(UTF_8).length <= MAX_JOINED_BYTES)
        .isPresent();
  }

  private static ObjectNode message(Chat chat, List<ObjectNode> events) {
    String lines = lines(events);
    return switch (chat) {
      case SLACK, DISCORD_AS_SLACK -> slack(lines);
      case DISCORD -> discord(events);
      case TEAMS -> teams(lines);
      case MICROSOFT_WORKFLOW -> workflowFields(events).setAll(teams(lines));
      // It refuses a message with any field that it doesn't know.
      case GOOGLE_CHAT -> JsonNodeFactory.instance.objectNode().put("text", lines);
    };
  }

  private static ObjectNode fields(ObjectNode event) {
    return event.deepCopy().put("text", withoutMentions(event.path("text").asString("")));
  }

  private static ObjectNode workflowFields(List<ObjectNode> events) {
    ObjectNode first = fields(events.getFirst());
    if (events.size() > 1) {
      first.putArray("events").addAll(events.stream().map(Webhook::fields).toList());
    }
    return first;
  }

  private static String line(ObjectNode event) {
    return withoutMentions(Printable.text(event.path("text").asString(""), MAX_CHAT_TEXT, ' '));
  }

  private static String lines(List<ObjectNode> events) {
    return events.stream().map(Webhook::line).collect(Collectors.joining("\n"));
  }

  private static String withoutMentions(String text) {
    return MENTION.matcher(text).replaceAll("$0" + ZERO_WIDTH_SPACE);
  }

  private static ObjectNode slack(String lines) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("text", lines.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;"))
        .put("mrkdwn", false)
        .put("unfurl_links", false)
        .put("unfurl_media", false);
  }

  private static ObjectNode discord(List<ObjectNode> events) {
    StringJoiner content = new StringJoiner("\n");
    for (ObjectNode event : events) {
      String link = event.path("runbook").asString(""); // a backslash would break it
      content.add(escaped(line(event)).replace(escaped(link), link));
    }
    ObjectNode message =
        JsonNodeFactory.instance
            .objectNode()
            .put("content", content.toString())
            .put("flags", SUPPRESS_EMBEDS);
    message.putObject("allowed_mentions").putArray("parse");
    return message;
  }

  private static String escaped(String text) {
    return DISCORD_MARKUP.matcher(text).replaceAll("\\\\$0");
  }

  /** Without {@code wait}, Discord reports success also for a message that it doesn't save. */
  private static HttpUrl confirmed(HttpUrl url) {
    String query = url.uri().getRawQuery();
    if (query != null && ("&" + query).contains("&wait=")) {
      return url;
    }
    String withoutFragment = url.uri().toString().replaceFirst("#.*", "");
    return HttpUrl.of(URI.create(withoutFragment + (query == null ? "?" : "&") + "wait=true"));
  }

  /** An Adaptive Card. Its text is a TextRun, because a TextBlock would be read as Markdown. */
  private static ObjectNode teams(String lines) {
    ObjectNode message = JsonNodeFactory.instance.objectNode().put("type", "message");
    ArrayNode blocks =
        message
            .putArray("attachments")
            .addObject()
            .put("contentType", "application/vnd.microsoft.card.adaptive")
            .putNull("contentUrl")
            .putObject("content")
            .put("$schema", "http://adaptivecards.io/schemas/adaptive-card.json")
            .put("type", "AdaptiveCard")
            .put("version", "1.2")
            .putArray("body");
    for (String line : lines.split("\n", -1)) {
      blocks
          .addObject()
          .put("type", "RichTextBlock")
          .putArray("inlines")
          .addObject()
          .put("type", "TextRun")
          .put("text", line);
    }
    return message;
  }

  Map<String, String> headers() {
    return chat.filter(Chat::isDiscord).isPresent() ? DISCORD_HEADERS : Map.of();
  }

  /** {@code now}: for a Retry-After that names a date. */
  Result result(HttpCall.Ended answer, Instant now) {
    String failure = failure(answer);
    if (failure.isEmpty()) {
      return new Result(Result.Kind.OK, "");
    }
    // Discord restricts clients that keep calling a webhook that was deleted.
    boolean isDeleted = chat.filter(Chat::isDiscord).isPresent() && answer.status() == 404;
    Duration asked = RetryAfter.parse(answer.retryAfter(), now);
    return new Result(
        answer.timedOut() ? Result.Kind.TIMEOUT : Result.Kind.FAILED,
        Result.firstLine(failure),
        isDeleted || asked.compareTo(MAX_PAUSE) > 0 ? MAX_PAUSE : asked);
  }

  /** Why the events haven't arrived, with the receiver's reason in one line; empty if they have. */
  private String failure(HttpCall.Ended answer) {
    if (answer.failure().isEmpty() && !TEAMS_ERROR.matcher(answer.body()).lookingAt()) {
      return "";
    }
    String status = answer.failure().isEmpty() ? "refused" : answer.failure();
    String reason = Redaction.echoes(url.uri(), answer.body().strip());
    if (reason.startsWith("<")) {
      reason = HTML_MARKUP.matcher(reason).replaceAll(" ");
    }
    reason = Printable.text(reason.replaceAll("\\s+", " ").strip(), MAX_REASON, '?');
    return reason.isEmpty() ? status : status + ": " + reason;
  }
}
