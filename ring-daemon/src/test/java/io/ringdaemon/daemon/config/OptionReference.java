package io.ringdaemon.daemon.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The options in {@code defaults.yaml} with their comments, and as tables in Markdown. */
final class OptionReference {
  private static final Pattern OPTION = Pattern.compile("(\\w+):(?: (.*?))?(?: +# (.*))?");
  private static final Pattern CODE_OR_PAGE =
      Pattern.compile("\\[.*?]|--[\\w.-]+\\w|\\b[a-z]+(?:_[a-z]+)+\\b|docs/([\\w-]+)\\.md");

  /**
   * One option.
   *
   * @param group the options around it, {@code rings.default}; of an element of a list it ends in
   *     {@code []}
   */
  record Option(String group, String name, String value, String comment) {
    String path() {
      return group.isEmpty() ? name : group + "." + name;
    }

    boolean hasOptions() {
      return value.isEmpty();
    }
  }

  private OptionReference() {}

  static List<Option> options() {
    var options = new ArrayList<Option>();
    var around = new ArrayList<String>();
    var comment = new ArrayList<String>();
    var elements = new ArrayList<String>();
    for (String line : Defaults.TEXT.lines().toList()) {
      String text = line.strip();
      if (text.startsWith("#   ")) {
        elements.add(text.substring(4));
      } else if (text.startsWith("#")) {
        comment.add(text.substring(1).strip());
      } else if (!text.isEmpty()) {
        around.subList((line.length() - text.length()) / 2, around.size()).clear();
        Option option = option(String.join(".", around), text, String.join(" ", comment));
        options.add(option);
        around.add(option.name());
        elements.forEach(element -> options.add(option(option.path() + "[]", element, "")));
        elements.clear();
      }
      if (!text.startsWith("#")) {
        comment.clear();
      }
    }
    return options;
  }

  private static Option option(String group, String text, String comment) {
    Matcher option = OPTION.matcher(text);
    if (!option.matches()) {
      throw new AssertionError("not an option: " + text);
    }
    String value = option.group(2) == null ? "" : option.group(2);
    return new Option(
        group, option.group(1), value, option.group(3) == null ? comment : option.group(3));
  }

  /** A heading, an introduction and a table for each group of options. */
  static String markdown() {
    Map<String, StringBuilder> groups = new LinkedHashMap<>();
    for (Option option : options()) {
      if (option.hasOptions()) {
        groups.put(option.path(), head(option.path(), option.comment()));
      } else {
        groups
            .computeIfAbsent(option.group(), group -> head(group, ""))
            .append(
                "| `%s` | `%s` | %s |%n"
                    .formatted(option.name(), option.value(), prose(option.comment())));
      }
    }
    groups.remove("rings");
    return String.join("\n", groups.values());
  }

  private static StringBuilder head(String group, String comment) {
    String name = group.replace("rings.default", "rings.NAME");
    String title =
        name.isEmpty()
            ? "General"
            : name.endsWith("[]")
                ? "Entries of `" + name.substring(0, name.length() - 2) + "`"
                : "`" + name + "`";
    return new StringBuilder(group.contains(".") && !name.equals("rings.NAME") ? "### " : "## ")
        .append(title)
        .append("\n\n")
        .append(comment.isEmpty() ? "" : prose(comment) + "\n\n")
        .append("| Option | Default | Meaning |\n|---|---|---|\n");
  }

  /** With option names as code and names of pages as links. */
  private static String prose(String comment) {
    return CODE_OR_PAGE
        .matcher(comment)
        .replaceAll(found ->
            found.group(1) == null
                ? "`" + Matcher.quoteReplacement(found.group()) + "`"
                : "[" + found.group(1).replace('-', ' ') + "](" + found.group(1) + ".md)");
  }
}
