package io.ringdaemon.web.http;

import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A response body that consists of server-sent events, for {@code EventSource} in browsers or
 * {@code curl -N}. See {@link Response#events}.
 *
 * <p>The server sends a comment at regular intervals, so that both sides notice a lost connection.
 * It drops clients that read too slowly; they reconnect with {@code Last-Event-ID}. So each event
 * must either contain the current state, or be available again by its id.
 */
@FunctionalInterface
public non-sealed interface EventStream extends Body {
  /**
   * Starts the stream. Called once, on the connection's thread, after the head of the response was
   * written. The result is run once, on that thread, when the connection is closed.
   */
  Runnable open(Sink sink);

  /** Receives the events. A stream uses only one of the two ways to send. Any thread. */
  @FunctionalInterface
  interface Sink {
    /** Sends an event, unless the client has disconnected. Never blocks. */
    void send(Event event);

    /**
     * Sends the result of {@code next} as soon as the client has read everything before. A later
     * call replaces one that is still waiting, so a slow client skips states and doesn't fall
     * behind.
     */
    default void sendLatest(Supplier<Optional<EncodedEvent>> next) {
      next.get().ifPresent(encoded -> send(encoded.event()));
    }

    /** Ends the response, if this sink has one. The client then connects again. */
    default void end() {}
  }

  /** An encoded event. Clients that are sent the same object share its memory. */
  record EncodedEvent(Body.Bytes bytes) {
    public static EncodedEvent of(Event event) {
      return new EncodedEvent(Body.Bytes.of(event.text()));
    }

    /** Decodes it again. */
    public Event event() {
      return new Event(field("id: "), field("event: "), field("data: "));
    }

    private String field(String start) {
      return bytes
          .text()
          .lines()
          .filter(line -> line.startsWith(start))
          .map(line -> line.substring(start.length()))
          .collect(Collectors.joining("\n"));
    }
  }

  /**
   * A server-sent event.
   *
   * @param id sent by the client as {@code Last-Event-ID} when it reconnects; empty: the previous
   *     id remains valid
   * @param name the event type, for which browsers register listeners
   * @param data text with any number of lines
   */
  record Event(String id, String name, String data) {
    /** The event in the format of {@code text/event-stream}. */
    String text() {
      StringBuilder text = new StringBuilder(data.length() + 64);
      if (!id.isEmpty()) {
        text.append("id: ").append(line(id)).append('\n');
      }
      text.append("event: ").append(line(name)).append('\n');
      data.lines().forEach(line -> text.append("data: ").append(line).append('\n'));
      return text.append('\n').toString();
    }

    private static String line(String text) {
      return text.replaceAll("[\\r\\n\\x00]", " ");
    }
  }
}
