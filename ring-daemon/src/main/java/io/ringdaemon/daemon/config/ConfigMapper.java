package io.ringdaemon.daemon.config;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.deser.std.StdDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.std.StdSerializer;
import tools.jackson.dataformat.yaml.YAMLMapper;
import tools.jackson.dataformat.yaml.YAMLWriteFeature;

/**
 * How the records of the configuration are written: snake case, Go durations, nothing unknown. The
 * type of an option decides what a scalar means, in quotes or not.
 */
final class ConfigMapper {
  private static final String AUTO = "auto";

  static final YAMLMapper YAML =
      YAMLMapper.builder()
          .propertyNamingStrategy(new OptionNames())
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
          .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
          .disable(MapperFeature.SORT_CREATOR_PROPERTIES_FIRST)
          .changeDefaultNullHandling(nulls -> JsonSetter.Value.construct(Nulls.FAIL, Nulls.FAIL))
          .disable(YAMLWriteFeature.WRITE_DOC_START_MARKER)
          .enable(YAMLWriteFeature.MINIMIZE_QUOTES)
          .enable(YAMLWriteFeature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
          .enable(YAMLWriteFeature.INDENT_ARRAYS_WITH_INDICATOR)
          .addModule(
              new SimpleModule()
                  .addSerializer(new DurationWriter())
                  .addDeserializer(Duration.class, new DurationReader())
                  .addSerializer(new SecretWriter())
                  .addDeserializer(Secret.class, new SecretReader())
                  .addSerializer(new VotersWriter())
                  .addDeserializer(VotersOption.class, new VotersReader())
                  .addSerializer(new ZoneAwarenessWriter())
                  .addDeserializer(ZoneAwareness.class, new ZoneAwarenessReader())
                  .addDeserializer(String.class, new TextReader())
                  .addDeserializer(int.class, new WholeNumberReader(int.class))
                  .addDeserializer(Integer.class, new WholeNumberReader(Integer.class))
                  .addDeserializer(double.class, new NumberReader())
                  .addDeserializer(boolean.class, new BooleanReader()))
          .build();

  private ConfigMapper() {}

  static ObjectNode emptyNode() {
    return JsonNodeFactory.instance.objectNode();
  }

  /** {@code settings} with every option. */
  static ObjectNode tree(Object settings) {
    return (ObjectNode) YAML.<JsonNode>valueToTree(settings);
  }

  /**
   * Snake case, without the suffix "Option". A component has that suffix if a method with the plain
   * name interprets it. Renaming it by an annotation would move it to the end of its section.
   */
  private static final class OptionNames extends PropertyNamingStrategies.SnakeCaseStrategy {
    private static final long serialVersionUID = 1;
    private static final String SUFFIX = "Option";

    @Override
    public String translate(String name) {
      return super.translate(
          name.endsWith(SUFFIX) ? name.substring(0, name.length() - SUFFIX.length()) : name);
    }
  }

  private static final class DurationWriter extends StdSerializer<Duration> {
    DurationWriter() {
      super(Duration.class);
    }

    @Override
    public void serialize(Duration value, JsonGenerator out, SerializationContext context) {
      out.writeString(GoDuration.print(value));
    }
  }

  private static final class DurationReader extends StdDeserializer<Duration> {
    DurationReader() {
      super(Duration.class);
    }

    @Override
    public Duration deserialize(JsonParser in, DeserializationContext context) {
      String text =
          in.hasToken(JsonToken.VALUE_STRING) || in.hasToken(JsonToken.VALUE_NUMBER_INT)
              ? in.getString()
              : "";
      return GoDuration.parse(text)
          .orElseThrow(() -> context.weirdStringException(text, Duration.class, "not a duration"));
    }
  }

  private static final class SecretWriter extends StdSerializer<Secret> {
    SecretWriter() {
      super(Secret.class);
    }

    @Override
    public void serialize(Secret value, JsonGenerator out, SerializationContext context) {
      out.writeString(value.toString());
    }
  }

  private static final class SecretReader extends StdDeserializer<Secret> {
    SecretReader() {
      super(Secret.class);
    }

    @Override
    public Secret deserialize(JsonParser in, DeserializationContext context) {
      return in.currentToken().isScalarValue()
          ? new Secret(text(in))
          : (Secret) context.handleUnexpectedToken(getValueType(context), in);
    }
  }

  private static final class VotersWriter extends StdSerializer<VotersOption> {
    VotersWriter() {
      super(VotersOption.class);
    }

    @Override
    public void serialize(VotersOption value, JsonGenerator out, SerializationContext context) {
      context.writeValue(out, value.isAuto() ? AUTO : value.addresses());
    }
  }

  private static final class VotersReader extends StdDeserializer<VotersOption> {
    VotersReader() {
      super(VotersOption.class);
    }

    @Override
    public VotersOption deserialize(JsonParser in, DeserializationContext context) {
      if (in.hasToken(JsonToken.VALUE_STRING) && isAuto(in.getString())) {
        return VotersOption.AUTO;
      }
      if (!in.isExpectedStartArrayToken()) {
        return (VotersOption) context.handleUnexpectedToken(getValueType(context), in);
      }
      return VotersOption.of(
          context.<List<String>>readValue(
              in, context.getTypeFactory().constructCollectionType(List.class, String.class)));
    }
  }

  private static final class ZoneAwarenessWriter extends StdSerializer<ZoneAwareness> {
    ZoneAwarenessWriter() {
      super(ZoneAwareness.class);
    }

    @Override
    public void serialize(ZoneAwareness value, JsonGenerator out, SerializationContext context) {
      if (value == ZoneAwareness.AUTO) {
        out.writeString(AUTO);
      } else {
        out.writeBoolean(value == ZoneAwareness.ON);
      }
    }
  }

  private static final class ZoneAwarenessReader extends StdDeserializer<ZoneAwareness> {
    ZoneAwarenessReader() {
      super(ZoneAwareness.class);
    }

    @Override
    public ZoneAwareness deserialize(JsonParser in, DeserializationContext context) {
      String text = in.currentToken().isScalarValue() ? text(in) : "";
      if (isAuto(text)) {
        return ZoneAwareness.AUTO;
      }
      return bool(text)
          .map(on -> on ? ZoneAwareness.ON : ZoneAwareness.OFF)
          .orElseGet(
              () -> (ZoneAwareness) context.handleUnexpectedToken(getValueType(context), in));
    }
  }

  /** Whether {@code text} is the value that stands for an option that is left out. */
  static boolean isAuto(String text) {
    return StrayCharacters.strip(text).strip().equalsIgnoreCase(AUTO);
  }

  private static final class TextReader extends StdDeserializer<String> {
    TextReader() {
      super(String.class);
    }

    @Override
    public String deserialize(JsonParser in, DeserializationContext context) {
      return in.currentToken().isScalarValue()
          ? text(in)
          : (String) context.handleUnexpectedToken(getValueType(context), in);
    }
  }

  private static String text(JsonParser in) {
    return StrayCharacters.strip(in.getString());
  }

  /** The number or boolean in a text, read as YAML; {@code in} itself if there is none. */
  private static JsonParser plain(JsonParser in) {
    String text = in.hasToken(JsonToken.VALUE_STRING) ? text(in).strip() : "";
    if (!text.matches("[-+.\\w]+")) {
      return in;
    }
    JsonParser plain = YAML.createParser(text);
    plain.nextToken();
    return plain.hasToken(JsonToken.VALUE_STRING) ? in : plain;
  }

  private static final class WholeNumberReader extends StdDeserializer<Integer> {
    WholeNumberReader(Class<Integer> type) {
      super(type);
    }

    @Override
    public Integer deserialize(JsonParser in, DeserializationContext context) {
      JsonParser number = plain(in);
      return number.hasToken(JsonToken.VALUE_NUMBER_INT)
          ? (Integer) number.getIntValue()
          : (Integer) context.handleUnexpectedToken(getValueType(context), in);
    }
  }

  private static final class NumberReader extends StdDeserializer<Double> {
    NumberReader() {
      super(double.class);
    }

    @Override
    public Double deserialize(JsonParser in, DeserializationContext context) {
      JsonParser number = plain(in);
      return number.currentToken().isNumeric()
          ? (Double) number.getDoubleValue()
          : (Double) context.handleUnexpectedToken(getValueType(context), in);
    }
  }

  private static final class BooleanReader extends StdDeserializer<Boolean> {
    BooleanReader() {
      super(boolean.class);
    }

    @Override
    public Boolean deserialize(JsonParser in, DeserializationContext context) {
      return bool(in.currentToken().isScalarValue() ? text(in) : "")
          .orElseGet(() -> (Boolean) context.handleUnexpectedToken(getValueType(context), in));
    }
  }

  /** True or false, as YAML 1.1 and the templates of many tools write them; otherwise empty. */
  static Optional<Boolean> bool(String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> Optional.of(true);
      case "false", "no", "off" -> Optional.of(false);
      default -> Optional.empty();
    };
  }
}
