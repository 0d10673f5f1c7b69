package io.ringdaemon.web.api;

import io.ringdaemon.web.http.StreamedBody;
import java.io.OutputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectWriter;

/**
 * JSON with a list of any length. Only one item at a time is in memory as JSON.
 *
 * @param frame an empty list, or an object whose last list is empty. That list gets the items
 * @param json makes the JSON of an item
 * @param end follows the JSON
 */
public record JsonList<T>(
    ObjectWriter format, JsonNode frame, List<T> items, Function<T, ?> json, String end)
    implements StreamedBody {
  @Override
  public BooleanSupplier begin(OutputStream out) {
    JsonGenerator generator = format.createGenerator(out);
    List<Map.Entry<String, JsonNode>> fields = List.copyOf(frame.properties());
    int list =
        IntStream.range(0, fields.size())
            .filter(i -> fields.get(i).getValue().isArray())
            .max()
            .orElse(0);
    Iterator<T> next = items.iterator();
    return () -> {
      if (generator.streamWriteContext().inRoot()) {
        if (frame.isObject()) {
          generator.writeStartObject();
          write(fields.subList(0, list), generator);
          generator.writeName(fields.get(list).getKey());
        }
        generator.writeStartArray();
      }
      if (next.hasNext()) {
        generator.writePOJO(json.apply(next.next()));
        return true;
      }
      generator.writeEndArray();
      if (frame.isObject()) {
        write(fields.subList(list + 1, fields.size()), generator);
        generator.writeEndObject();
      }
      generator.writeRaw(end);
      generator.close();
      return false;
    };
  }

  private static void write(List<Map.Entry<String, JsonNode>> fields, JsonGenerator generator) {
    fields.forEach(field -> generator.writePOJOProperty(field.getKey(), field.getValue()));
  }
}
