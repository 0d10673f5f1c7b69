package io.ringdaemon.web.http;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.PrimitiveIterator;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A body that is generated while it is sent, because it is too large to be kept in memory. See
 * {@link Response#streamed}.
 *
 * <p>Sending may take long, so the data from which the body is generated must not change meanwhile.
 */
@FunctionalInterface
public non-sealed interface StreamedBody extends Body {
  /**
   * Starts the body without writing anything. Each call of the result writes some KiB to {@code
   * out}, which never blocks, and returns false at the end. All calls are made on the connection's
   * thread; they stop if the client disconnects.
   */
  BooleanSupplier begin(OutputStream out);

  /** A body of these parts. {@code part} makes the one with an index when its turn has come. */
  static StreamedBody of(int parts, IntFunction<byte[]> part) {
    return out -> {
      PrimitiveIterator.OfInt next = IntStream.range(0, parts).iterator();
      return () -> {
        try {
          if (next.hasNext()) {
            out.write(part.apply(next.nextInt()));
          }
          return next.hasNext();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      };
    };
  }
}
