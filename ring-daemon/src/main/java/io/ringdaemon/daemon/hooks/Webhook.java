package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.HookConfig.Format;
import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.daemon.process.HttpUrl;
import io.ringdaemon.text.Printable;
import java.net.URI;
import java.util.Locale;
import java.util.regex.Pattern;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The request that reports an event to a webhook's receiver, and the meaning of its answer.
 *
 * <p>An event's {@code text} contains what users have chosen, such as names and reasons. In no
 * format can it mention anybody, and chat services show it without markup.
 */
record Webhook(HttpUrl url, String body) {
  // These match a URL's host and path.
  private static final Pattern SLACK = Pattern.compile("hooks\\.slack(-gov)?\\.com/services/.*");
  private static final Pattern DISCORD =
      Pattern.compile("(\\w+\\.)?discord(app)?\\.com/api/(v\\d+/)?webhooks/[^/]+/[^/]+/?");
  private static final Pattern DISCORD_AS_SLACK = Pattern.compile(DISCORD.pattern() + "/slack/?");
  private static final Pattern TEAMS_CONNECTOR =
      Pattern.compile("[^/]+\\.webhook\\.office(\\.com|365\\.us)/.*");
  private static final Pattern MICROSOFT_WORKFLOW =
      Pattern.compile("[^/]+\\.(logic\\.azure\\.(com|us)|api\\.powerplatform\\.com)/.*");

  /** What can begin a mention: {@code @here}, {@code <!channel>}, {@code <at>}, or an entity. */
  private static final Pattern MENTION = Pattern.compile("[@<](?=\\S)|&(?=#?\\w+;)");

  private static final String ZERO_WIDTH_SPACE = Character.toString(0x200B);
  private static final Pattern DISCORD_MARKUP = Pattern.compile("[\\\\*_~`|\\[\\]]");

  /** Escaping doubles a text at most, and Discord, which takes least, takes 2,000 characters. */
  private static final int MAX_CHAT_TEXT = 990;

  /** Discord's flag for a message without previews of links. */
  private static final int SUPPRESS_EMBEDS = 1 << 2;

  /** A connector of Teams reports errors with the status 200. */
  private static final Pattern TEAMS_ERROR =
      Pattern.compile(
          "Webhook message delivery failed|Microsoft Teams endpoint returned HTTP error");

  private static final Pattern HTML_MARKUP =
      Pattern.compile("(?is)<(head|style|script)\\b.*?(</\\1>|$)|<(?!hidden>)[^<>]*(>|$)");
  private static final int MAX_REASON = 200;

  /** {@code event} has the fields for programs, and a sentence for people in {@code text}. */
  static Webhook of(HookConfig hook, ObjectNode event) {
    HttpUrl url = HttpUrl.of(URI.create(hook.webhook()));
    String place = url.host().toLowerCase(Locale.ROOT) + url.uri().getRawPath();
    String text = event.path("text").asString("");
    String line = withoutMentions(Printable.text(text, MAX_CHAT_TEXT, ' '));
    ObjectNode fields = event.deepCopy().put("text", withoutMentions(text));
    Format format = hook.format() == Format.AUTO ? formatAt(place) : hook.format();
    ObjectNode body =
        switch (format) {
          case JSON -> fields;
          case SLACK -> slack(line);
          case DISCORD -> discord(line, event.path("runbook").asString(""));
          case TEAMS -> teams(line);
          // A workflow either posts the card to Teams, or is a user's own and reads the fields.
          case AUTO ->
              MICROSOFT_WORKFLOW.matcher(place).matches() ? fields.setAll(teams(line)) : fields;
        };
    return new Webhook(format == Format.DISCORD ? confirmed(url) : url, body.toString());
  }

  /** AUTO if the URL doesn't tell. */
  private static Format formatAt(String place) {
    if (SLACK.matcher(place).matches() || DISCORD_AS_SLACK.matcher(place).matches()) {
      return Format.SLACK;
    }
    if (DISCORD.matcher(place).matches()) {
      return Format.DISCORD;
    }
    return TEAMS_CONNECTOR.matcher(place).matches() ? Format.TEAMS : Format.AUTO;
  }

  private static String withoutMentions(String text) {
    return MENTION.matcher(text).replaceAll("$0" + ZERO_WIDTH_SPACE);
  }

  private static ObjectNode slack(String line) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("text", line.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;"))
        .put("mrkdwn", false)
        .put("unfurl_links", false)
        .put("unfurl_media", false);
  }

  /** A backslash would break the {@code link}, which is the daemon's own. */
  private static ObjectNode discord(String line, String link) {
    ObjectNode message =
        JsonNodeFactory.instance
            .objectNode()
            .put("content", escaped(line).replace(escaped(link), link))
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
  private static ObjectNode teams(String line) {
    ObjectNode message = JsonNodeFactory.instance.objectNode().put("type", "message");
    message
        .putArray("attachments")
        .addObject()
        .put("contentType", "application/vnd.microsoft.card.adaptive")
        .putNull("contentUrl")
        .putObject("content")
        .put("$schema", "http://adaptivecards.io/schemas/adaptive-card.json")
        .put("type", "AdaptiveCard")
        .put("version", "1.2")
        .putArray("body")
        .addObject()
        .put("type", "RichTextBlock")
        .putArray("inlines")
        .addObject()
        .put("type", "TextRun")
        .put("text", line);
    return message;
  }

  /** Why the event hasn't arrived, with the receiver's reason in one line; empty if it has. */
  String failure(HttpCall.Ended answer) {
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
