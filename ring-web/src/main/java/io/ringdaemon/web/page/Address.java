package io.ringdaemon.web.page;

import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.http.Params;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The address of a page. Names from elsewhere belong in the query, because proxies decode and
 * shorten paths.
 *
 * @param path percent-encoded
 */
public record Address(String path, Map<String, String> query) {
  public Address(String path) {
    this(path, Map.of());
  }

  /** With the first value of each field. */
  static Address of(String path, Params query) {
    Map<String, String> fields = new LinkedHashMap<>();
    query.names().forEach(name -> fields.put(name, query.text(name)));
    return new Address(path, fields);
  }

  /** With one field of the query set, or removed if {@code value} is empty. */
  public Address with(String field, String value) {
    Map<String, String> fields = new LinkedHashMap<>(query);
    fields.compute(field, (any, old) -> value.isEmpty() ? null : value);
    return new Address(path, fields);
  }

  public String href() {
    return query.isEmpty()
        ? path
        : query.entrySet().stream()
            .map(it ->
                PercentEncoding.encode(it.getKey()) + "=" + PercentEncoding.encode(it.getValue()))
            .collect(Collectors.joining("&", path + "?", ""));
  }
}
