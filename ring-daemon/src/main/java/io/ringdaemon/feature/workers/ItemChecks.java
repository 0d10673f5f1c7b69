package io.ringdaemon.feature.workers;

import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.HttpProblem;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Says why a text can't be the name or the data of an item, for requests and list files alike. */
public final class ItemChecks {
  private ItemChecks() {}

  /** Returns the name, or throws a problem about the request's {@code field}. */
  public static String requireName(String field, String name) {
    if (!PoolLimits.isItem(name)) {
      throw HttpProblem.invalidParameter(field, invalidName(name));
    }
    return name;
  }

  public static String invalidName(String name) {
    return "Invalid item \"%s\": use 1 to %d bytes of printable characters, without spaces at the ends, and not \".\" or \"..\"."
        .formatted(JsonBody.shown(name), PoolLimits.MAX_ITEM_BYTES);
  }

  /** Why a text can't be an item's data; empty if it can. */
  public static Optional<String> invalidData(String data) {
    return PoolLimits.isData(data)
        ? Optional.empty()
        : Optional.of(
            data.indexOf(0) >= 0
                ? "Its data contains the character NUL, which no command's environment can hold."
                : "Its data has %d bytes, but the limit is %d."
                    .formatted(
                        data.getBytes(StandardCharsets.UTF_8).length, PoolLimits.MAX_DATA_BYTES));
  }
}
