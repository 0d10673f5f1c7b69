package io.ringdaemon.daemon.config;

import static java.util.stream.Collectors.toSet;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads a config file with environment variables: {@code ${VAR}}, {@code ${VAR:default}}, and the
 * forms of the shell, such as {@code ${VAR:-default}}.
 *
 * <p>A variable in a value stands for its exact text, so secrets can have any character. One that
 * is more than a value, such as a list or several options, is read as YAML. To tell them apart, the
 * file is parsed twice: with a placeholder for each variable, and with its text.
 */
final class EnvExpansion {
  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\{([A-Za-z_][A-Za-z0-9_]*)(?:(:?[-=?+]|:)([^}\\n]*))?}");

  /** The placeholder of the first variable, followed by those of the others: for private use. */
  private static final int FIRST = 0x100000;

  private static final Pattern PLACEHOLDER = Pattern.compile("[\\x{100000}-\\x{10FFFD}]");

  private static final List<String> SECRETS = List.of("password", "acl_token");

  private final String name;
  private final String text;
  private final Map<String, String> environment;
  private final List<MatchResult> variables;

  private EnvExpansion(String name, String text, Map<String, String> environment) {
    this.name = name;
    this.text = text;
    this.environment = environment;
    this.variables = VARIABLE.matcher(text).results().toList();
  }

  static Layer read(String name, String text, Map<String, String> environment) {
    return new EnvExpansion(name, text, environment).read();
  }

  private Layer read() {
    String written = replace(this::yaml);
    Optional<Layer> exact = parse(replace(EnvExpansion::placeholder));
    Optional<Layer> asYaml = parse(written);
    if (exact.isEmpty()) {
      return YamlSource.read(name, written); // or says why not
    }
    JsonNode read =
        asYaml.<JsonNode>map(Layer::options).orElse(JsonNodeFactory.instance.missingNode());
    JsonNode options = resolve(exact.get().options(), read);
    return new Layer((ObjectNode) options, asYaml.orElse(exact.get()).origins());
  }

  private Optional<Layer> parse(String replaced) {
    try {
      return Optional.of(YamlSource.read(name, replaced));
    } catch (ConfigException notYaml) {
      return Optional.empty();
    }
  }

  private String replace(IntFunction<String> replacement) {
    var replaced = new StringBuilder();
    int from = 0;
    for (int i = 0; i < variables.size(); i++) {
      replaced.append(text, from, variables.get(i).start()).append(replacement.apply(i));
      from = variables.get(i).end();
    }
    return replaced.append(text.substring(from)).toString();
  }

  private static String placeholder(int index) {
    return Character.toString(FIRST + index);
  }

  /** The text of a variable if it is YAML by itself. In a comment it needn't be set. */
  private String yaml(int index) {
    MatchResult variable = variables.get(index);
    String before = text.substring(text.lastIndexOf('\n', variable.start()) + 1, variable.start());
    if (before.contains("#") && value(variable).isEmpty()) {
      return variable.group();
    }
    String value = required(index);
    try {
      YamlSource.scalar(value, name);
      return value;
    } catch (ConfigException onlyText) {
      return placeholder(index);
    }
  }

  private String required(int index) {
    MatchResult variable = variables.get(index);
    return value(variable).orElseThrow(() -> missing(variable));
  }

  /** Empty if the variable is missing and has no default. */
  private Optional<String> value(MatchResult variable) {
    String operator = Objects.requireNonNullElse(variable.group(2), "");
    Optional<String> value =
        Optional.ofNullable(environment.get(variable.group(1)))
            .filter(set -> !set.isEmpty() || operator.length() < 2); // as in the shell
    Optional<String> word = Optional.ofNullable(variable.group(3));
    return switch (operator) {
      case "", "?", ":?" -> value;
      case "+", ":+" -> value.isPresent() ? word : Optional.of("");
      default -> value.or(() -> word);
    };
  }

  private ConfigException missing(MatchResult variable) {
    String before = text.substring(0, variable.start());
    long line = 1 + before.chars().filter(c -> c == '\n').count();
    int column = before.length() - before.lastIndexOf('\n');
    String variableName = variable.group(1);
    String advice =
        variable.group(3) == null || variable.group(3).isBlank()
            ? "set it or write ${" + variableName + ":default}"
            : variable.group(3);
    return new ConfigException(
        name
            + ":"
            + line
            + ":"
            + column
            + ": environment variable "
            + variableName
            + " is not set: "
            + advice);
  }

  /**
   * Puts variables into {@code exact}, the file with placeholders. Where {@code read}, the file
   * with their text, has another structure, that is what was meant.
   */
  private JsonNode resolve(JsonNode exact, JsonNode read) {
    boolean any = read.isMissingNode();
    if (exact instanceof ObjectNode map && (any || hasNames(read, map))) {
      ObjectNode resolved = ConfigMapper.emptyNode();
      map.forEachEntry((key, value) -> {
        JsonNode below = read.path(resolve(key));
        boolean bracketed = SECRETS.contains(key) && below.isContainer();
        JsonNode missing = JsonNodeFactory.instance.missingNode();
        resolved.set(resolve(key), resolve(value, bracketed ? missing : below));
      });
      return resolved;
    }
    if (exact instanceof ArrayNode list
        && (any || (read.isArray() && read.size() == list.size()))) {
      ArrayNode resolved = JsonNodeFactory.instance.arrayNode();
      list.forEach(value -> resolved.add(resolve(value, read.path(resolved.size()))));
      return resolved;
    }
    if (exact.isString() && !read.isContainer()) {
      String value = resolve(exact.stringValue());
      if (value.equals(exact.stringValue())) {
        return exact; // without a variable
      }
      value = value.strip();
      return !any && isSame(value, read) ? read : JsonNodeFactory.instance.stringNode(value);
    }
    return any ? exact : read;
  }

  /**
   * Whether YAML reads {@code value} as it is, as nothing, or without the quotes of an env file.
   */
  private static boolean isSame(String value, JsonNode read) {
    return value.isEmpty()
        || YamlSource.isNull(value)
        || value.equals(read.asString("").strip())
        || value.matches("(?s)([\"']).*\\1");
  }

  /**
   * Whether {@code read} has the options of {@code exact} and no others. After a comma in a secret
   * there seems to be one without a value.
   */
  private boolean hasNames(JsonNode read, ObjectNode exact) {
    Set<String> names = exact.propertyNames().stream().map(this::resolve).collect(toSet());
    return names.stream().allMatch(read::has)
        && read.properties().stream()
            .allMatch(option -> names.contains(option.getKey()) || option.getValue().isNull());
  }

  private String resolve(String exact) {
    return PLACEHOLDER
        .matcher(exact)
        .replaceAll(
            found -> Matcher.quoteReplacement(required(found.group().codePointAt(0) - FIRST)));
  }
}
