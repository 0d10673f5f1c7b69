package io.ringdaemon.feature.targets;

import io.ringdaemon.gossip.text.UnicodeText;
import io.ringdaemon.web.http.StreamedBody;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Locale;
import java.util.Map;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads and writes groups of targets in the JSON of Prometheus' {@code file_sd} and {@code
 * http_sd}, without holding a whole document in memory.
 */
final class TargetFormat {
  private static final int MAX_TEXT = 64 << 10;
  private static final int CHUNK = 16 << 10;
  private static final JsonMapper JSON =
      new JsonMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder()
                      .maxDocumentLength(Groups.MAX_DOCUMENT)
                      .maxNestingDepth(Groups.MAX_DEPTH)
                      .maxStringLength(MAX_TEXT)
                      .build())
              .build());

  private TargetFormat() {}

  static void readJson(InputStream in, Groups groups) throws IOException {
    try (JsonParser parser = JSON.createParser(new UnicodeText(in))) {
      if (parser.nextToken() != JsonToken.VALUE_NULL) {
        Groups.expect(parser.hasToken(JsonToken.START_ARRAY), line(parser), "a list of groups");
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          int start = line(parser);
          groups.add(value(parser, groups, true), start);
        }
      }
      Groups.expect(parser.nextToken() == null, line(parser), "the end");
    } catch (StreamReadException wrong) {
      throw Groups.refusal(wrong.getLocation().getLineNr(), wrong.getOriginalMessage());
    } catch (JacksonIOException unread) {
      throw unread.getCause();
    }
  }

  /** Numbers stay as they are written. The fields of a group may have capitals. */
  private static Object value(JsonParser parser, Groups groups, boolean isGroup) {
    groups.hold(parser.getStringLength());
    if (parser.hasToken(JsonToken.START_ARRAY)) {
      List<Object> list = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        list.add(value(parser, groups, false));
      }
      return list;
    }
    if (parser.hasToken(JsonToken.START_OBJECT)) {
      Map<String, Object> map = new LinkedHashMap<>();
      while (parser.nextValue() != JsonToken.END_OBJECT) {
        String name = parser.currentName();
        groups.hold(name.length());
        map.put(isGroup ? name.toLowerCase(Locale.ROOT) : name, value(parser, groups, false));
      }
      return map;
    }
    return parser.hasToken(JsonToken.VALUE_NULL) ? Groups.NULL : parser.getString();
  }

  private static int line(JsonParser parser) {
    return Math.max(1, parser.currentTokenLocation().getLineNr());
  }

  static String json(Map<String, String> labels) {
    return JSON.writeValueAsString(labels);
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
