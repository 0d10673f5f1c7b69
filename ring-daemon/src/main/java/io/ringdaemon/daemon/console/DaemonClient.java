package io.ringdaemon.daemon.console;

import io.ringdaemon.client.internal.DaemonAddress;
import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.DaemonConnection;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.DaemonTransport.Call;
import io.ringdaemon.client.internal.DaemonTransport.Response;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.StandIns;
import io.ringdaemon.daemon.local.Background;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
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
 *
 * <p><b>Threading:</b> any thread.
 */
public final class DaemonClient implements DaemonCaller, StandIns {
  /** What our own side of a TLS handshake may take on a busy host: not the daemon's silence. */
  private static final Duration HANDSHAKE = Duration.ofSeconds(3);

  /** Between attempts to reach a daemon that is restarting. */
  private static final Duration PAUSE = Duration.ofMillis(150);

  private final DaemonAddress daemon;
  private final DaemonTransport transport;
  private final Patience patience;
  private final Ticker ticker;
  private volatile boolean hasAnswered;

  DaemonClient(DaemonAddress daemon, Patience patience, Ticker ticker) {
    this.daemon = daemon;
    this.transport = new DaemonTransport(daemon);
    this.patience = patience;
    this.ticker = ticker;
  }

  /** A client of the same daemon that has connections of its own. */
  public DaemonClient another() {
    return new DaemonClient(daemon, patience, ticker);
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
    return acrossRestart(() -> answer(read(request("GET", path, "", false, patience.change()))));
  }

  /**
   * Asks for something that the daemon may answer up to {@code wait} later. Doesn't wait for a
   * restart, so that the caller learns at once that what it knows is no longer current.
   */
  public Answer get(String path, Duration wait) {
    return answer(request("GET", path, "", false, wait.plus(patience.read())));
  }

  /** Whatever the daemon answers there, as it is; larger than 64 MiB is cut. */
  public RawAnswer raw(String path) {
    Duration limit = ticker.requestLimit(patience.change());
    Response response = read(new Call("GET", path, "*/*", "", false, connectLimit(limit), limit));
    return new RawAnswer(response.head().status(), response.body());
  }

  /**
   * Changes something. A change has a longer time limit than a read. So unless the daemon has
   * answered before, a read comes first, which notices a silent port sooner.
   */
  public Answer change(String method, String path, @Nullable JsonNode body) {
    if (!hasAnswered) {
      Answer version = acrossRestart(() -> get("/version", Duration.ZERO));
      if (version.starting()) {
        return version;
      }
    }
    String json = body == null ? "" : body.toString();
    return acrossRestart(() -> answer(request(method, path, json, true, patience.change())));
  }

  /** Changes something that the daemon does at once, or fails within {@code limit}. */
  public Answer changeWithin(String method, String path, Duration limit) {
    return answer(request(method, path, "", false, limit));
  }

  /** The same with a body. The request may be sent twice, so it must be idempotent. */
  public Answer changeWithin(String method, String path, JsonNode body, Duration limit) {
    return answer(request(method, path, body.toString(), false, limit));
  }

  /** Never sends the request twice, because a second answer would say that nothing has changed. */
  public Answer changeOnceWithin(String method, String path, JsonNode body, Duration limit) {
    return answer(request(method, path, body.toString(), true, limit));
  }

  /** {@link #changeWithin} for the client library, with the messages of a command. */
  @Override
  public String call(String method, String path, String json, Duration timeout) throws IOException {
    try {
      Answer answer = answer(request(method, path, json, false, timeout));
      if (!answer.ok()) {
        throw new RefusedException(
            answer.status(), answer.body().path("type").asString(""), answer.problem());
      }
      return answer.body().toString();
    } catch (CommandFailure unreachable) {
      throw new IOException(unreachable.getMessage(), unreachable);
    }
  }

  @Override
  public Optional<DaemonCaller> standIn(String url) {
    return transport.standIn(url);
  }

  @Override
  public void close() {
    transport.close();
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

  private Call request(String method, String path, String json, boolean once, Duration limit) {
    Duration real = ticker.requestLimit(limit);
    return new Call(method, path, DaemonTransport.JSON, json, once, connectLimit(real), real);
  }

  private Duration connectLimit(Duration limit) {
    Duration read = ticker.requestLimit(patience.read());
    return limit.compareTo(read) < 0 ? limit : read;
  }

  /** A large answer can take long on a busy host, but a silent port must be noticed soon. */
  private Response read(Call call) {
    return send(call, ticker.requestLimit(patience.read()));
  }

  /**
   * The call's timeout limits the whole request here, not only each read. After {@code first}, the
   * wait goes on only if the daemon answers a small request.
   */
  private Response send(Call call, Duration first) {
    boolean secured = daemon.url().secured();
    Duration withTls = first.plus(HANDSHAKE);
    var task = new FutureTask<>(() -> exchange(call));
    // Name resolution can't be interrupted, so the process must be able to end without this thread.
    Thread thread = Background.thread("ask", task);
    thread.start();
    Optional<Response> response = await(task, call, secured ? withTls : first);
    if (response.isEmpty() && !secured && daemon.url().secured()) {
      response =
          await(task, call, withTls); // the daemon has demanded TLS, so the request restarted
    }
    if (response.isEmpty() && first.compareTo(call.timeout()) < 0) {
      var _ = read(request("GET", "/version", "", false, patience.read()));
      response = await(task, call, call.timeout().minus(first));
    }
    if (response.isEmpty()) {
      throw errors()
          .silent(call.timeout().plus(daemon.url().secured() ? HANDSHAKE : Duration.ZERO), call);
    }
    hasAnswered = true;
    return response.get();
  }

  /** Empty if the limit is reached. */
  private Optional<Response> await(FutureTask<Response> task, Call call, Duration limit) {
    try {
      return Optional.of(task.get(limit.toMillis(), TimeUnit.MILLISECONDS));
    } catch (TimeoutException silent) {
      return Optional.empty();
    } catch (ExecutionException failed) {
      CommandFailure failure = errors().explain(failed.getCause(), call);
      if (failed.getCause() instanceof ConnectException refused) {
        failure.initCause(refused);
      }
      throw failure;
    } catch (InterruptedException stopped) {
      throw new CommandFailure(ExitCode.UNREACHABLE, "Interrupted while waiting for " + this + ".");
    }
  }

  /** The daemon may have closed an unused connection just before, so this tries a second time. */
  private Response exchange(Call call) throws IOException {
    try {
      return transport.send(call);
    } catch (DaemonTransport.UnansweredException unanswered) {
      if (call.once()) {
        throw unanswered;
      }
      return transport.send(call);
    }
  }

  private DaemonErrors errors() {
    return new DaemonErrors(daemon.url());
  }

  private Answer answer(Call call) {
    return answer(send(call, call.timeout()));
  }

  private Answer answer(Response response) {
    DaemonConnection.Head head = response.head();
    JsonNode body = json(response);
    boolean isLimited =
        Table.field(body, "type")
            .equals("/problems/account-limited"); // no other token is advised then
    return new Answer(
        head.status(),
        body,
        head.header("X-Ring-Index"),
        isLimited ? "" : Credential.advice(head.status(), daemon.token(), Credential.DIRECTORY));
  }

  private JsonNode json(Response response) {
    byte[] bytes = response.body();
    if (bytes.length == 0) {
      return MissingNode.getInstance();
    }
    String type = response.head().header("Content-Type").toLowerCase(Locale.ROOT);
    boolean json =
        type.startsWith("application/json") || type.startsWith("application/problem+json");
    if (!json || bytes.length > DaemonConnection.MAX_BODY) {
      throw errors().foreign();
    }
    try {
      return JsonTree.read(bytes);
    } catch (JacksonException notJson) {
      throw errors().foreign();
    }
  }
}
