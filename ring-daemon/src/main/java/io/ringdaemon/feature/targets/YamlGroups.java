package io.ringdaemon.feature.targets;

import io.ringdaemon.daemon.config.YamlText;
import io.ringdaemon.gossip.text.UnicodeText;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/**
 * Reads the groups of a YAML file one at a time, with anchors and merges. Snakeyaml's own composer
 * would hold the whole file in memory, at many times its size.
 */
final class YamlGroups {
  private static final LoadSettings SETTINGS =
      LoadSettings.builder().setCodePointLimit(Groups.MAX_DOCUMENT).build();
  private static final Set<String> NULLS = Set.of("", "~", "null", "Null", "NULL");
  private static final String TAG = "tag:yaml.org,2002:";

  private final Parser parser;
  private final Groups groups;
  private final Map<String, Object> anchors = new HashMap<>();
  private int line = 1;

  private YamlGroups(Parser parser, Groups groups) {
    this.parser = parser;
    this.groups = groups;
  }

  /** Reads the first document, as Prometheus does. Returns whether the rest is empty. */
  static boolean read(Reader text, Reader again, Groups groups) {
    var input = new StreamReader(SETTINGS, new YamlText(text, again, SETTINGS));
    YamlGroups yaml = new YamlGroups(new ParserImpl(SETTINGS, input), groups);
    try {
      yaml.document();
    } catch (MarkedYamlEngineException wrong) {
      throw Groups.refusal(
          wrong.getProblemMark().map(Mark::getLine).orElse(0) + 1, wrong.getProblem());
    } catch (YamlEngineException wrong) {
      throw new IllegalArgumentException(
          (wrong.getCause() instanceof UnicodeText.NotTextException notText ? notText : wrong)
              .getMessage(),
          wrong);
    }
    return yaml.restIsEmpty();
  }

  private void document() {
    skip(Event.ID.StreamStart);
    if (!skip(Event.ID.DocumentStart)) {
      return;
    }
    if (skip(Event.ID.SequenceStart)) {
      while (!skip(Event.ID.SequenceEnd)) {
        int start = lineOf(parser.peekEvent());
        groups.add(value(0), start);
      }
    } else {
      expect(isNull(next()), "a list of groups");
    }
  }

  private boolean restIsEmpty() {
    try {
      while (parser.hasNext()) {
        Event event = next();
        if (event instanceof NodeEvent && !isNull(event)) {
          return false;
        }
      }
      return true;
    } catch (YamlEngineException notYaml) {
      return false;
    }
  }

  private Object value(int depth) {
    NodeEvent event = (NodeEvent) next();
    expect(depth < Groups.MAX_DEPTH, "fewer levels");
    if (event instanceof AliasEvent alias) {
      Object known = anchors.get(alias.getAlias().getValue());
      if (known == null) {
        throw Groups.refusal(line, "no anchor &" + alias.getAlias() + " before its alias");
      }
      groups.hold(0);
      return known;
    }
    groups.hold(event instanceof ScalarEvent scalar ? scalar.getValue().length() : 0);
    Object value =
        switch (event.getEventId()) {
          case SequenceStart -> list(depth);
          case MappingStart -> map(depth);
          default -> isNull(event) ? Groups.NULL : text((ScalarEvent) event);
        };
    if (event.getAnchor().isPresent()) {
      anchors.put(event.getAnchor().get().getValue(), value);
      groups.keep();
    }
    return value;
  }

  private List<Object> list(int depth) {
    List<Object> list = new ArrayList<>();
    while (!skip(Event.ID.SequenceEnd)) {
      list.add(value(depth + 1));
    }
    return list;
  }

  /** A map's own entries win over merged ones, and earlier merged ones over later ones. */
  private Map<Object, Object> map(int depth) {
    Map<Object, Object> map = new LinkedHashMap<>();
    List<Map<?, ?>> merged = new ArrayList<>();
    while (!skip(Event.ID.MappingEnd)) {
      boolean merge =
          parser.peekEvent() instanceof ScalarEvent key
              && key.isPlain()
              && key.getValue().equals("<<");
      Object key = value(depth + 1);
      expect(key instanceof String, "a name");
      expect(!map.containsKey(key), key + " only once");
      Object value = value(depth + 1);
      if (merge) {
        for (Object other : value instanceof List<?> several ? several : List.of(value)) {
          expect(other instanceof Map, "a map or a list of maps after <<");
          merged.add((Map<?, ?>) other);
        }
      } else {
        map.put(key, value);
      }
    }
    for (Map<?, ?> other : merged) {
      other.forEach((key, value) -> {
        groups.hold(0);
        map.putIfAbsent(key, value);
      });
    }
    return map;
  }

  private static boolean isNull(Event event) {
    return event instanceof ScalarEvent scalar
        && NULLS.contains(scalar.getValue())
        && scalar.getTag().map(tag -> tag.equals(TAG + "null")).orElse(scalar.isPlain());
  }

  /** As it is written: the version 1.10 isn't the number 1.1. */
  private static String text(ScalarEvent scalar) {
    return scalar.getTag().orElse("").equals(TAG + "binary")
        ? new String(Base64.getMimeDecoder().decode(scalar.getValue()), StandardCharsets.UTF_8)
        : scalar.getValue();
  }

  private boolean skip(Event.ID id) {
    boolean found = parser.checkEvent(id);
    if (found) {
      next();
    }
    return found;
  }

  private Event next() {
    Event event = parser.next();
    line = lineOf(event);
    return event;
  }

  private static int lineOf(Event event) {
    return event.getStartMark().orElseThrow().getLine() + 1;
  }

  private void expect(boolean good, String what) {
    Groups.expect(good, line, what);
  }
}
