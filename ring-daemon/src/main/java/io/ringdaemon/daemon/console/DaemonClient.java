package io.ringdaemon.daemon.console;

import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Sends requests to a daemon. Never hangs: every request has a time limit, and responses that
 * aren't from a ring-daemon are refused.
 *
 * <p>{@link #get(String)} and {@link #change} wait for a daemon that is restarting. They repeat a
 * request only if it can't have had an effect: no connection was made, or the daemon said that it
 * is starting.
 */
public final class DaemonClient {
  static final String HEADER = "X-Ring-Daemon";

  /** Between attempts to reach a daemon that is restarting. */
  private static final Duration PAUSE = Duration.ofMillis(150);

  private final DaemonTransport transport;
  private final Credential credential;
  private final Patience patience;
  private final Ticker ticker;

  /**
   * @param sockets for https; empty: those of the JDK
   */
  DaemonClient(
      DaemonUrl url,
      Credential credential,
      Optional<SSLSocketFactory> sockets,
      Patience patience,
      Ticker ticker) {
    this.transport = new DaemonTransport(url, credential, sockets, patience);
    this.credential = credential;
    this.patience = patience;
    this.ticker = ticker;
  }

  /** Loads what the first response needs. */
  public static void prepare() {
    JsonTree.read("{}".getBytes(StandardCharsets.UTF_8));
    Ages.NOW.of("2000-01-01T00:00:00Z");
  }

  /** The clock of the command that uses this client. */
  public Ticker ticker() {
    return ticker;
  }

  public Answer get(String path) {
    return acrossRestart(
        () -> answer(new DaemonTransport.Call("GET", path, null, false), patience.read()));
  }

  /**
   * Asks for something that the daemon may answer up to {@code wait} later. Doesn't wait for a
   * restart, so that the caller learns at once that what it knows is no longer current.
   */
  public Answer get(String path, Duration wait) {
    return answer(new DaemonTransport.Call("GET", path, null, false), wait.plus(patience.read()));
  }

  /** Whatever the daemon answers there, as it is; larger than 64 MiB is cut. */
  public RawAnswer raw(String path) {
    var call = new DaemonTransport.Call("GET", path, null, false);
    DaemonTransport.Response response = transport.send(call, patience.change(), "*/*");
    return new RawAnswer(response.head().status(), response.body());
  }

  /**
   * Changes something. A change has a longer time limit than a read. So unless the daemon has
   * answered before, a read comes first, which notices a silent port sooner.
   */
  public Answer change(String method, String path, @Nullable JsonNode body) {
    if (!transport.hasAnswered()) {
      Answer version = get("/version");
      if (version.starting()) {
        return version;
      }
    }
    return acrossRestart(
        () -> answer(new DaemonTransport.Call(method, path, body, true), patience.change()));
  }

  /** Changes something that the daemon does at once, or fails within {@code limit}. */
  public Answer changeWithin(String method, String path, Duration limit) {
    return answer(new DaemonTransport.Call(method, path, null, false), limit);
  }

  /** The same with a body. The request may be sent twice, so it must be idempotent. */
  public Answer changeWithin(String method, String path, JsonNode body, Duration limit) {
    return answer(new DaemonTransport.Call(method, path, body, false), limit);
  }

  /** The address asked. */
  @Override
  public String toString() {
    return transport.toString();
  }

  private Answer acrossRestart(Supplier<Answer> request) {
    long end = ticker.nanoTime() + patience.restart().toNanos();
    while (true) {
      boolean last = ticker.nanoTime() - end >= 0;
      try {
        Answer answer = request.get();
        if (last || !answer.starting()) {
          return answer;
        }
      } catch (CommandFailure failure) {
        if (last || !(failure.getCause() instanceof ConnectException)) {
          throw failure;
        }
      }
      ticker.pause(Duration.ofNanos(Math.min(PAUSE.toNanos(), end - ticker.nanoTime())));
    }
  }

  private Answer answer(DaemonTransport.Call call, Duration limit) {
    DaemonTransport.Response response = transport.send(call, limit, "application/json");
    DaemonConnection.Head head = response.head();
    return new Answer(
        head.status(),
        json(response),
        head.header("X-Ring-Index"),
        credential.advice(head.status()));
  }

  private JsonNode json(DaemonTransport.Response response) {
    byte[] bytes = response.body();
    if (bytes.length == 0) {
      return MissingNode.getInstance();
    }
    String type = response.head().header("Content-Type").toLowerCase(Locale.ROOT);
    boolean json =
        type.startsWith("application/json") || type.startsWith("application/problem+json");
    if (!json || bytes.length > DaemonTransport.MAX_BODY) {
      throw transport.errors().foreign();
    }
    try {
      return JsonTree.read(bytes);
    } catch (JacksonException notJson) {
      throw transport.errors().foreign();
    }
  }
}
