package io.ringdaemon.daemon.config;

import io.ringdaemon.text.Passwords;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Hides what may be secret in URLs and commands: the path of a webhook is often its password, and
 * tokens are passed as arguments. What stays visible is scheme, host and port, or the program.
 */
public final class Redaction {
  /** Begins at the end of the scheme, so that a long word isn't read again from each letter. */
  private static final Pattern URL =
      Pattern.compile("([A-Za-z0-9+.-]://)([^\\s\"/?#@\\\\]*)([^\\s\"]*)");

  private static final Pattern SECRET_OPTION =
      Pattern.compile(".*\\.(password|acl_token|((command|exec)(\\.\\d+)?))");

  /** Longer than most words, or with a digit. */
  private static final Pattern TOKEN = Pattern.compile(".{10,}|(?=.*\\d).{4,}");

  private Redaction() {}

  /** Whether the option {@code path} may hold a secret that is no URL. */
  static boolean isSecret(String path) {
    return SECRET_OPTION.matcher(path).matches();
  }

  /** {@code text} with every URL in it reduced to scheme, host and port. */
  public static String urls(String text) {
    return URL.matcher(text)
        .replaceAll(url -> {
          String rest = url.group(3);
          String shown =
              rest.contains("@") // then the host may come after it
                  ? url.group(1) + Secret.HIDDEN
                  : url.group(1)
                      + url.group(2)
                      + (rest.isEmpty() || rest.equals("/") ? rest : "/" + Secret.HIDDEN);
          return Matcher.quoteReplacement(shown);
        });
  }

  /**
   * {@code answer} without the secrets of {@code url}, which servers repeat in their errors: its
   * path, its query, and each part of them that looks like a token.
   */
  public static String echoes(URI url, String answer) {
    return without(
        Stream.of(url.getRawPath(), url.getPath(), url.getRawQuery(), url.getQuery())
            .filter(text -> text != null && text.length() > 1),
        answer);
  }

  /** The {@code output} of a command for the log: without its arguments, and passwords in URLs. */
  public static String echoes(List<String> command, String output) {
    return without(
        command.stream()
            .skip(1)
            .flatMap(word -> Stream.of(word, word.substring(word.indexOf('=') + 1)))
            .filter(word -> word.length() > 3),
        output);
  }

  private static String without(Stream<String> texts, String answer) {
    List<String> secrets =
        texts
            .flatMap(text ->
                Stream.concat(
                    Stream.of(text),
                    Stream.of(text.split("[/&=:@?;\\s'\"]")).filter(TOKEN.asMatchPredicate())))
            .sorted(Comparator.comparingInt(String::length).reversed())
            .toList();
    String shown = answer;
    for (String secret : secrets) {
      shown = shown.replace(secret, Secret.HIDDEN);
    }
    return Passwords.masked(shown);
  }

  /** Hides in a whole configuration, or what differs from another, all that must not be shown. */
  static void hide(ObjectNode config) {
    hideUrls(config);
    for (JsonNode ring : config.path("rings")) {
      hideAll(ring.path("leader_election").path("on_leader_start"));
      hideAll(ring.path("leader_election").path("on_leader_stop"));
      hideAll(ring.path("checks"));
    }
    hideAll(config.path("on_problem"));
    config.path("jobs").forEach(Redaction::hideAll);
  }

  private static void hideAll(JsonNode hooksOrChecks) {
    for (JsonNode entry : hooksOrChecks) {
      if (entry instanceof ObjectNode options) {
        hideArguments(options.path("command"));
        hideArguments(options.path("exec"));
      }
    }
  }

  /** In every option, so that a new one needn't be named here. */
  private static JsonNode hideUrls(JsonNode node) {
    if (node instanceof ObjectNode options) {
      options.properties().forEach(option -> option.setValue(hideUrls(option.getValue())));
    } else if (node instanceof ArrayNode list) {
      for (int i = 0; i < list.size(); i++) {
        list.set(i, hideUrls(list.get(i)));
      }
    }
    return node.isString() ? StringNode.valueOf(urls(node.stringValue())) : node;
  }

  private static void hideArguments(JsonNode command) {
    if (command instanceof ArrayNode words && words.size() > 1) {
      while (words.size() > 1) {
        words.remove(1);
      }
      words.add(Secret.HIDDEN);
    }
  }
}
