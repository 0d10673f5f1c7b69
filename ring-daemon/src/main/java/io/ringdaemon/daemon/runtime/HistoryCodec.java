package io.ringdaemon.daemon.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.member.Event;
import io.ringdaemon.member.Gaps;
import io.ringdaemon.member.History;
import io.ringdaemon.member.History.Excerpt;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The histories of rings as lines of ASCII, for the file and for messages (docs/dev/formats.md,
 * "Events of rings").
 */
final class HistoryCodec {
  /** Several times what 500 usual events take. A ring's oldest events are left out beyond it. */
  private static final int MAX_RING_BYTES = 400 << 10;

  private static final int MAX_BOUNDS = 100;

  private HistoryCodec() {}

  /** Ends before the first ring that doesn't fit into {@code maxBytes}. */
  static List<String> encode(Map<String, Excerpt> rings, int maxBytes) {
    List<String> lines = new ArrayList<>();
    int room = maxBytes;
    for (Map.Entry<String, Excerpt> ring : rings.entrySet()) {
      List<String> section = section(ring.getKey(), ring.getValue());
      int bytes = section.stream().mapToInt(it -> it.length() + 1).sum();
      if (bytes > room) {
        break;
      }
      room -= bytes;
      lines.addAll(section);
    }
    return lines;
  }

  private static List<String> section(String ring, Excerpt excerpt) {
    List<String> lines = new ArrayList<>();
    lines.add(line(Stream.concat(Stream.of("ring", ring), excerpt.gaps().bounds().stream())));
    int bytes = 0;
    for (Event it : excerpt.events()) {
      long millis = it.at().toEpochMilli();
      String line =
          line(
              Stream.of(
                  "event", millis, it.kind(), it.instance(), it.moved(), it.mark(), it.text()));
      bytes += line.length() + 1;
      if (bytes > MAX_RING_BYTES) {
        break;
      }
      lines.add(line);
    }
    return lines;
  }

  private static String line(Stream<?> words) {
    return words
        .map(it -> URLEncoder.encode(it.toString(), UTF_8))
        .collect(Collectors.joining(" "));
  }

  /**
   * Ignores the lines, words and marks that a later release may add.
   *
   * @throws MalformedValueException a known line is invalid
   */
  static Map<String, Excerpt> decode(List<String> lines) {
    Map<String, Excerpt> rings = new LinkedHashMap<>();
    List<Event> events = new ArrayList<>();
    try {
      for (String line : lines) {
        List<String> words =
            Stream.of(line.split(" ", -1)).map(it -> URLDecoder.decode(it, UTF_8)).toList();
        if (words.getFirst().equals("ring")) {
          events = new ArrayList<>();
          List<Long> bounds = words.stream().skip(2).map(Long::valueOf).toList();
          if (bounds.size() > MAX_BOUNDS) {
            throw new IllegalArgumentException("too many gaps");
          }
          rings.put(words.get(1), new Excerpt(events, new Gaps(bounds)));
        } else if (words.getFirst().equals("event") && events.size() < History.MAX_EVENTS) {
          events.add(event(words));
        }
      }
    } catch (IllegalArgumentException | IndexOutOfBoundsException invalid) {
      throw new MalformedValueException("a line of a ring's events is invalid");
    }
    return rings;
  }

  private static Event event(List<String> words) {
    long millis = Long.parseLong(words.get(1));
    double moved = Double.parseDouble(words.get(4));
    if (millis < 0 || millis > Long.MAX_VALUE / 2 || !(moved >= 0 && moved <= 1)) {
      throw new IllegalArgumentException("a time or share is out of range");
    }
    Event.Mark mark =
        Stream.of(Event.Mark.values())
            .filter(it -> it.name().equals(words.get(5)))
            .findFirst()
            .orElse(Event.Mark.NONE);
    return new Event(
        Instant.ofEpochMilli(millis), words.get(2), words.get(3), words.get(6), moved, mark);
  }
}
