package io.ringdaemon.feature.pairs;

import java.util.Locale;
import java.util.Optional;

/** The messages of remote write, by the version of the protocol. */
enum WriteFormat {
  V1,
  V2;

  /**
   * The format that a {@code Content-Type} names; empty if it is unknown. Old senders name none.
   */
  static Optional<WriteFormat> of(String contentType) {
    if (contentType.isEmpty()) {
      return Optional.of(V1);
    }
    String[] parts = contentType.toLowerCase(Locale.ROOT).replace(" ", "").split(";", -1);
    if (!parts[0].equals("application/x-protobuf")) {
      return Optional.empty();
    }
    for (String part : parts) {
      if (part.startsWith("proto=")) {
        return switch (part.substring("proto=".length()).replace("\"", "")) {
          case "prometheus.writerequest" -> Optional.of(V1);
          case "io.prometheus.write.v2.request" -> Optional.of(V2);
          default -> Optional.empty();
        };
      }
    }
    return Optional.of(V1);
  }
}
