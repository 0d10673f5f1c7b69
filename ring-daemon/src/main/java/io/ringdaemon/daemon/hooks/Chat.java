package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.process.HttpUrl;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A chat service: the URLs of its webhooks, and how many messages one of them takes. */
public enum Chat {
  /** One message a second. */
  SLACK("hooks\\.slack(-gov)?\\.com/services/.*", Duration.ofSeconds(1), 1),
  /** 30 messages a minute for a channel. */
  DISCORD(Chat.DISCORD_WEBHOOK + "/?", Duration.ofSeconds(2), 1),
  /** The path at which Discord takes the format of Slack. */
  DISCORD_AS_SLACK(Chat.DISCORD_WEBHOOK + "/slack/?", Duration.ofSeconds(2), 1),
  /** 25 cards in five minutes. A workflow drops further ones after it has accepted them. */
  TEAMS("[^/]+\\.webhook\\.office(\\.com|365\\.us)/.*", Duration.ofSeconds(15), 5),
  /** It either posts the card to Teams, or is a user's own and reads the fields. */
  MICROSOFT_WORKFLOW(
      "[^/]+(\\.logic\\.azure\\.(com|us|cn)|\\.api\\.powerplatform\\.com|/powerautomate/automations/direct)/.*",
      Duration.ofSeconds(15),
      5),
  /** 60 messages a minute for a space. */
  GOOGLE_CHAT("chat\\.googleapis\\.com/.*", Duration.ofSeconds(1), 1);

  private static final String DISCORD_WEBHOOK =
      "(\\w+\\.)?discord(app)?\\.com/api/(v\\d+/)?webhooks/[^/]+/[^/]+";

  /** Matches a URL's host and path. */
  private final Pattern urls;

  /** After {@link #burst} messages in a row, each further one waits for this time. */
  final Duration interval;

  final int burst;

  Chat(String urls, Duration interval, int burst) {
    this.urls = Pattern.compile(urls);
    this.interval = interval;
    this.burst = burst;
  }

  /** Empty for a command, and for a receiver of JSON. */
  public static Optional<Chat> of(HookConfig hook) {
    return switch (hook.format()) {
      case AUTO -> hook.webhook().isEmpty() ? Optional.empty() : at(hook.webhook());
      case JSON -> Optional.empty();
      case SLACK -> Optional.of(SLACK);
      case DISCORD -> Optional.of(DISCORD);
      case TEAMS -> Optional.of(TEAMS);
      case GOOGLE_CHAT -> Optional.of(GOOGLE_CHAT);
    };
  }

  private static Optional<Chat> at(String webhook) {
    HttpUrl url = HttpUrl.of(URI.create(webhook));
    String place = url.host().toLowerCase(Locale.ROOT) + url.uri().getRawPath();
    return Stream.of(values()).filter(it -> it.urls.matcher(place).matches()).findFirst();
  }

  boolean isDiscord() {
    return this == DISCORD || this == DISCORD_AS_SLACK;
  }
}
