package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Walks the types of the configuration, so a new option is tested without being named here. */
class SecretOptionsTest {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final String URL = "https://user:MARK@host/MARK?key=MARK https://host/MARK?a=MARK";

  private final List<String> textOptions = new ArrayList<>();

  /** A configuration with the mark in every text that isn't a {@link Secret}. */
  private JsonNode marked(Type type, String name) {
    if (type instanceof ParameterizedType generic) {
      Type[] parts = generic.getActualTypeArguments();
      JsonNode value = marked(parts[parts.length - 1], name);
      if (name.matches("command|exec")) {
        return NODES.arrayNode().add("program").add("MARK");
      }
      return generic.getRawType() == List.class
          ? NODES.arrayNode().add(value)
          : parts.length == 2 ? NODES.objectNode().set("name", value) : value;
    }
    if (type instanceof Class<?> section && section.isRecord() && section != Secret.class) {
      ObjectNode options = NODES.objectNode();
      for (RecordComponent option : section.getRecordComponents()) {
        String word = option.getName().replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT);
        options.set(word, marked(option.getGenericType(), word));
      }
      return options;
    }
    if (type == String.class) {
      textOptions.add(name);
      return NODES.stringNode(URL);
    }
    return NODES.nullNode();
  }

  @Test
  void noOptionShowsThePathQueryOrPasswordOfAUrlOrTheArgumentsOfACommand() {
    ObjectNode config = (ObjectNode) marked(DaemonConfig.class, "");
    assertThat(textOptions).contains("forward_to", "webhook", "urls", "exec", "endpoints");

    Redaction.hide(config);

    assertThat(config.toPrettyString().lines()).noneMatch(line -> line.contains("MARK"));
  }

  @Test
  void anOptionThatIsNamedLikeASecretIsOneOrNamesItsFile() {
    marked(DaemonConfig.class, "");

    assertThat(textOptions)
        .filteredOn(name -> name.matches(".*(password|secret|token|credential|auth|_key).*"))
        .allMatch(name -> name.matches(".*_(file|path)"));
  }
}
