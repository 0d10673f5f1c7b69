package io.ringdaemon.web.http;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Answers 304 if the client already has the current version (RFC 9110, 13.1.2). */
final class Conditional {
  private Conditional() {}

  /**
   * Returns {@code response}, or only its head with status 304 if {@code If-None-Match} contains
   * its {@code ETag}. A handler whose tag covers only a part of the body prevents that with {@code
   * Cache-Control: no-store}.
   */
  static Response of(Request request, Response response) {
    String tag = response.headers().get("ETag");
    Optional<String> ifNoneMatch = request.header("if-none-match");
    boolean isRead = request.method().equals("GET") || request.method().equals("HEAD");
    boolean mayBeKept = !"no-store".equals(response.headers().get("Cache-Control"));
    if (tag == null || ifNoneMatch.isEmpty() || !isRead || !mayBeKept) {
      return response;
    }
    boolean matches =
        Arrays.stream(ifNoneMatch.get().split(","))
            .map(String::strip)
            .anyMatch(candidate ->
                candidate.equals("*")
                    || withoutWeakPrefix(candidate).equals(withoutWeakPrefix(tag)));
    return matches ? Response.empty(304).with(withoutType(response.headers())) : response;
  }

  private static Map<String, String> withoutType(Map<String, String> headers) {
    Map<String, String> remaining = new HashMap<>(headers);
    remaining.remove("Content-Type");
    return remaining;
  }

  private static String withoutWeakPrefix(String tag) {
    return tag.startsWith("W/") ? tag.substring(2) : tag;
  }
}
