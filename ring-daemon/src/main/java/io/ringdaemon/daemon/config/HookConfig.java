package io.ringdaemon.daemon.config;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ringdaemon.daemon.process.HttpUrl;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * What is done at an event, such as the start of a lead: a command or a webhook.
 *
 * @param name what logs and events call it; empty: the program, or scheme, host and port
 * @param command program and arguments; empty: a webhook
 * @param webhook where a JSON object is posted; empty: a command
 * @param format of that object
 * @param timeout longest time of one attempt
 * @param retries further attempts of a webhook that failed
 */
public record HookConfig(
    String name,
    List<String> command,
    String webhook,
    Format format,
    Duration timeout,
    int retries) {
  private static final int MAX_HOOKS = 16;

  /** What a webhook's receiver expects. */
  public enum Format {
    /** That of the chat service which the URL belongs to, otherwise {@link #JSON}. */
    @JsonProperty("auto")
    AUTO,
    /** The fields of the event. */
    @JsonProperty("json")
    JSON,
    @JsonProperty("slack")
    SLACK,
    @JsonProperty("discord")
    DISCORD,
    @JsonProperty("teams")
    TEAMS,
    @JsonProperty("google_chat")
    GOOGLE_CHAT
  }

  public HookConfig {
    checkName(name);
    command = List.copyOf(command);
    InvalidSetting.unless(
        command.isEmpty() != webhook.isEmpty(),
        "command",
        command.isEmpty() ? "neither" : "both",
        "either a command, a list such as [/usr/bin/take, now], or a webhook");
    CommandWords.check("command", command);
    InvalidSetting.unless(
        webhook.isEmpty() || isHttp(webhook),
        "webhook",
        webhook,
        "http://HOST… or https://HOST…, without a password");
    InvalidSetting.unless(
        format == Format.AUTO || command.isEmpty(),
        "format",
        format.name().toLowerCase(Locale.ROOT),
        "no format for a command");
    InvalidSetting.unlessWithin("timeout", timeout, "100ms", "10m");
    InvalidSetting.unlessWithin("retries", retries, 0, 10);
  }

  /** A copy of the list that {@code option} has. Refuses one that is too long. */
  static List<HookConfig> limited(String option, List<HookConfig> hooks) {
    InvalidSetting.unless(hooks.size() <= MAX_HOOKS, option, hooks.size(), "at most " + MAX_HOOKS);
    return List.copyOf(hooks);
  }

  /** Refuses a name that makes no good label. */
  static void checkName(String name) {
    InvalidSetting.unless(name.length() <= 64, "name", name, "at most 64 characters");
  }

  /** Whether {@code text} is a URL to ask; one with a password would show it in logs and pages. */
  public static boolean isHttp(String text) {
    try {
      return HttpUrl.of(URI.create(text)).uri().getUserInfo() == null;
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  /** How logs, events and pages call the hook, without its secrets. */
  public String label() {
    return !name.isEmpty()
        ? name
        : webhook.isEmpty() ? command.getFirst() : Redaction.urls(webhook);
  }
}
