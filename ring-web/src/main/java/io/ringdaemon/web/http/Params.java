package io.ringdaemon.web.http;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.QueryStringEncoder;
import io.netty.handler.codec.http.multipart.Attribute;
import io.netty.handler.codec.http.multipart.DefaultHttpDataFactory;
import io.netty.handler.codec.http.multipart.HttpPostMultipartRequestDecoder;
import io.netty.handler.codec.http.multipart.InterfaceHttpData;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Fields of a query or a form, percent-decoded, in their original order. Immutable. */
public final class Params {
  public static final Params NONE = new Params(Map.of());
  private static final int MAX_FIELDS = 20_000;
  private static final int FIELD_BYTES = 160;

  private final Map<String, List<String>> fields;

  private Params(Map<String, List<String>> fields) {
    this.fields = fields;
  }

  /**
   * Parses fields such as {@code a=1&b=2}.
   *
   * @throws HttpProblem 400, for a malformed escape or too many fields
   */
  public static Params parse(String text) {
    if (text.isEmpty()) {
      return NONE;
    }
    Map<String, List<String>> fields;
    String escaped = text.replace("#", "%23"); // the decoder would stop at a #
    try {
      fields =
          new QueryStringDecoder(escaped, StandardCharsets.UTF_8, false, MAX_FIELDS + 1, true)
              .parameters();
    } catch (IllegalArgumentException e) {
      throw malformedEscape();
    }
    if (text.length() > MAX_FIELDS
        && fields.values().stream().mapToInt(List::size).sum() > MAX_FIELDS) {
      throw HttpProblem.badRequest("A request can have up to " + MAX_FIELDS + " fields.");
    }
    return new Params(fields);
  }

  /**
   * Parses a form as {@code curl -F} sends it. Files in it are left out.
   *
   * @throws HttpProblem 400, if it is malformed or has more than the decoder's 128 fields
   */
  static Params parseMultipart(String contentType, byte[] body) {
    var head = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/");
    head.headers().set("content-type", contentType);
    Map<String, List<String>> fields = new LinkedHashMap<>();
    try {
      var decoder =
          new HttpPostMultipartRequestDecoder(
              new DefaultHttpDataFactory(/* useDisk= */ false), head);
      try {
        decoder.offer(new DefaultLastHttpContent(Unpooled.wrappedBuffer(body)));
        for (InterfaceHttpData part : decoder.getBodyHttpDatas()) {
          if (part instanceof Attribute field) {
            fields.computeIfAbsent(field.getName(), any -> new ArrayList<>()).add(field.getValue());
          }
        }
      } finally {
        decoder.destroy();
      }
    } catch (IOException | RuntimeException malformed) { // the decoder throws many kinds
      throw HttpProblem.badRequest(
          "The form is malformed, or has more than 128 parts. Send it as application/x-www-form-urlencoded, as \"curl -d\" does.");
    }
    return new Params(fields);
  }

  /** The approximate memory of the parsed fields of {@code text}, without {@code text} itself. */
  static int memory(String text) {
    int fields = text.indexOf('?') < 0 ? 0 : 1;
    for (int i = text.indexOf('&'); i >= 0; i = text.indexOf('&', i + 1)) {
      fields++;
    }
    return fields * FIELD_BYTES + text.length();
  }

  /** Decodes a path segment, in which {@code +} is a literal plus sign. */
  static String decodeSegment(String segment) {
    try {
      return QueryStringDecoder.decodeComponent(segment.replace("+", "%2B"));
    } catch (IllegalArgumentException e) {
      throw malformedEscape();
    }
  }

  private static HttpProblem malformedEscape() {
    return HttpProblem.badRequest("Malformed percent-encoding.");
  }

  public Optional<String> first(String name) {
    List<String> values = fields.get(name);
    return values == null ? Optional.empty() : Optional.of(values.getFirst());
  }

  /** The first value of the field, or an empty string. */
  public String text(String name) {
    return first(name).orElse("");
  }

  public List<String> all(String name) {
    return List.copyOf(fields.getOrDefault(name, List.of()));
  }

  public Set<String> names() {
    return Collections.unmodifiableSet(fields.keySet());
  }

  public boolean has(String name) {
    return fields.containsKey(name);
  }

  /** {@code path} with these fields as its query. */
  String appendTo(String path) {
    var target = new QueryStringEncoder(path);
    fields.forEach((name, values) -> values.forEach(value -> target.addParam(name, value)));
    return target.toString();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Params params && fields.equals(params.fields);
  }

  @Override
  public int hashCode() {
    return fields.hashCode();
  }

  /** For logs: without tokens. */
  @Override
  public String toString() {
    Map<String, List<String>> shown = new LinkedHashMap<>(fields);
    shown.replace("token", List.of("***"));
    return shown.toString();
  }
}
