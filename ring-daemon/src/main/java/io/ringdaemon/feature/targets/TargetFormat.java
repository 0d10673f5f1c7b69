package io.ringdaemon.feature.targets;

import io.ringdaemon.daemon.config.TargetsConfig;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.web.http.StreamedBody;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.function.LongConsumer;
import org.snakeyaml.engine.v2.api.LoadSettings;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.dataformat.yaml.YAMLAnchorReplayingFactory;

/**
 * Reads and writes groups of targets as Prometheus' {@code file_sd} and {@code http_sd} have them,
 * without holding a whole document in memory.
 */
final class TargetFormat {
  private static final int MAX_DOCUMENT = 64 << 20;
  private static final int MAX_TEXT = 64 << 10;
  private static final int MAX_LABELS = 1_000;
  private static final int OBJECT_BYTES = 64;
  private static final int CHUNK = 16 << 10;
  private static final JsonMapper JSON =
      new JsonMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder()
                      .maxDocumentLength(MAX_DOCUMENT)
                      .maxStringLength(MAX_TEXT)
                      .build())
              .build());

  private TargetFormat() {}

  /**
   * Fails with an unchecked exception that says what is wrong.
   *
   * @param file for the label {@code __meta_filepath}; empty for a URL
   * @param memory is told of all memory that is taken, and may refuse it
   */
  static List<Target> read(InputStream in, String file, TargetsConfig config, LongConsumer memory) {
    boolean yaml = file.matches("(?i).*\\.ya?ml");
    TokenStreamFactory format =
        yaml
            ? YAMLAnchorReplayingFactory.builder()
                .loadSettings(LoadSettings.builder().setCodePointLimit(MAX_DOCUMENT).build())
                .build()
            : JSON.tokenStreamFactory();
    List<Target> targets = new ArrayList<>();
    try (JsonParser parser = format.createParser(ObjectReadContext.empty(), in)) {
      if (parser.nextToken() == null && yaml) {
        return targets;
      }
      each(
          parser,
          JsonToken.START_ARRAY,
          "a list of groups",
          () -> {
            List<String> addresses = new ArrayList<>();
            Map<String, String> labels = new LinkedHashMap<>();
            each(
                parser,
                JsonToken.START_OBJECT,
                "a group with targets and labels",
                () -> readField(parser, addresses, labels, memory));
            if (!file.isEmpty()) {
              labels.put("__meta_filepath", file);
            }
            memory.accept(OBJECT_BYTES + file.length());
            String json = JSON.writeValueAsString(labels);
            addresses.forEach(
                address ->
                    targets.add(
                        new Target(
                            address, json, Hashes.scattered(config.keyOf(address, labels)))));
          });
      expect(parser.nextToken() == null, parser, "the end");
    }
    return targets;
  }

  private static void readField(
      JsonParser parser, List<String> addresses, Map<String, String> labels, LongConsumer memory) {
    String field = parser.currentName();
    if (field.equals("targets")) {
      each(
          parser,
          JsonToken.START_ARRAY,
          "a list of addresses",
          () -> addresses.add(text(parser, OBJECT_BYTES, memory)));
    } else {
      expect(field.equals("labels"), parser, "targets or labels, not " + field);
      each(
          parser,
          JsonToken.START_OBJECT,
          "labels by name",
          () -> {
            expect(labels.size() < MAX_LABELS, parser, "at most " + MAX_LABELS + " labels");
            labels.put(parser.currentName(), text(parser, parser.currentName().length(), memory));
          });
    }
  }

  /** Moves to each value of a list or map. Null is an empty one. */
  private static void each(JsonParser parser, JsonToken start, String what, Runnable value) {
    if (!parser.hasToken(JsonToken.VALUE_NULL)) {
      expect(parser.hasToken(start), parser, what);
      while (!parser.nextValue().isStructEnd()) {
        value.run();
      }
    }
  }

  /** As it is written: the version 1.10 isn't the number 1.1. */
  private static String text(JsonParser parser, int overhead, LongConsumer memory) {
    expect(parser.currentToken().isScalarValue(), parser, "text");
    String text = parser.hasToken(JsonToken.VALUE_NULL) ? "" : parser.getString();
    memory.accept(overhead + text.length() + 6L); // with quotes and separators
    return text;
  }

  private static void expect(boolean good, JsonParser parser, String what) {
    if (!good) {
      throw new StreamReadException(parser, "expected " + what);
    }
  }

  /** Neighbours with the same labels form a group. */
  static StreamedBody write(List<Target> targets) {
    return out -> {
      PrintStream text = new PrintStream(out, false, StandardCharsets.UTF_8);
      ListIterator<Target> rest = targets.listIterator();
      return () -> {
        StringBuilder chunk = new StringBuilder();
        while (rest.hasNext() && chunk.length() < CHUNK) {
          int at = rest.nextIndex();
          Target target = rest.next();
          boolean sameGroup = at > 0 && targets.get(at - 1).labels().equals(target.labels());
          chunk
              .append(
                  sameGroup
                      ? ","
                      : (at == 0 ? "[" : "]},")
                          + "{\"labels\":"
                          + target.labels()
                          + ",\"targets\":[")
              .append(JSON.writeValueAsString(target.address()));
        }
        text.print(chunk.append(rest.hasNext() ? "" : targets.isEmpty() ? "[]\n" : "]}]\n"));
        return rest.hasNext();
      };
    };
  }
}
