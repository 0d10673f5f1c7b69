package io.ringdaemon.daemon.console;

import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Sends requests to a daemon. Never hangs: every request has a time limit, and responses that
 * aren't from a ring-daemon are refused. Uses HttpURLConnection, because java.net.http takes longer
 * to start than the rest of a command.
 *
 * <p>{@link #get(String)} and {@link #change} wait for a daemon that is restarting. They repeat a
 * request only if it can't have had an effect: no connection was made, or the daemon said that it
 * is starting.
 */
public final class DaemonClient {
  static final String HEADER = "X-Ring-Daemon";

  /** Between attempts to reach a daemon that is restarting. */
  private static final Duration PAUSE = Duration.ofMillis(150);

  /** What our own side of a TLS handshake may take on a busy host: not the daemon's silence. */
  private static final Duration HANDSHAKE = Duration.ofSeconds(3);

  private static final int MAX = 64 << 20;

  private volatile DaemonUrl url; // with https once the daemon has asked for it
  private final Credential credential;
  private volatile Optional<SSLSocketFactory> sockets;
  private final Patience patience;
  private boolean known;

  DaemonClient(DaemonUrl url) {
    this(url, Credential.NONE, Optional.empty(), Patience.WITHOUT_RESTART);
  }

  /**
   * @param sockets for https; empty: those of the JDK
   */
  DaemonClient(
      DaemonUrl url, Credential credential, Optional<SSLSocketFactory> sockets, Patience patience) {
    this.url = url;
    this.credential = credential;
    this.sockets = sockets;
    this.patience = patience;
  }

  /** Loads what the first request needs. For that the JDK searches every jar for plug-ins. */
  public static void prepare() {
    try {
      URI.create("http://127.0.0.1").toURL().openConnection(Proxy.NO_PROXY); // doesn't connect
      JsonTree.read("{}".getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Answer get(String path) {
    return acrossRestart(() -> answer(new Call("GET", path, null, false), patience.read()));
  }

  /**
   * Asks for something that the daemon may answer up to {@code wait} later. Doesn't wait for a
   * restart, so that the caller learns at once that what it knows is no longer current.
   */
  public Answer get(String path, Duration wait) {
    return answer(new Call("GET", path, null, false), wait.plus(patience.read()));
  }

  /** Whatever the daemon answers there, as it is; larger than 64 MiB is cut. */
  public RawAnswer raw(String path) {
    return within(
        patience.change(),
        () -> {
          HttpURLConnection connection =
              opened(new Call("GET", path, null, false), patience.change(), "*/*");
          int status = connection.getResponseCode();
          return new RawAnswer(status, bytes(connection, status));
        });
  }

  /**
   * Changes something; who is there was asked first, so that silence is noticed as soon as in
   * {@link #get}.
   */
  public Answer change(String method, String path, @Nullable JsonNode body) {
    if (!known) {
      Answer version = get("/version");
      if (version.starting()) {
        return version;
      }
    }
    Answer answer =
        acrossRestart(() -> answer(new Call(method, path, body, true), patience.change()));
    // A request that is sent only once loses the body of a 401, which has the reason.
    return answer.status() == 401
        ? answer(new Call(method, path, body, false), patience.change())
        : answer;
  }

  /** Changes something that the daemon does at once, or fails within {@code limit}. */
  public Answer changeWithin(String method, String path, Duration limit) {
    return answer(new Call(method, path, null, false), limit);
  }

  /** The address asked. */
  @Override
  public String toString() {
    return url.toString();
  }

  /**
   * A request.
   *
   * @param once otherwise HttpURLConnection sends it again if the connection ends without an answer
   */
  private record Call(String method, String path, @Nullable JsonNode body, boolean once) {}

  private Answer acrossRestart(Supplier<Answer> request) {
    long end = System.nanoTime() + patience.restart().toNanos();
    while (true) {
      boolean last = System.nanoTime() - end >= 0;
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
      LockSupport.parkNanos(Math.min(PAUSE.toNanos(), end - System.nanoTime()));
    }
  }

  private Answer answer(Call call, Duration limit) {
    return within(limit, () -> exchange(call, limit));
  }

  /** What {@code exchange} gives; each of its reads has the limit too. */
  private <T> T within(Duration limit, Callable<T> exchange) {
    Duration all = url.secured() ? limit.plus(HANDSHAKE) : limit;
    var task = new FutureTask<>(exchange);
    var thread = new Thread(task, "ask");
    thread.setDaemon(true); // name resolution can't be interrupted; the process ends without it
    thread.start();
    try {
      T answer = task.get(all.toMillis(), TimeUnit.MILLISECONDS);
      known = true;
      return answer;
    } catch (TimeoutException silent) {
      throw silent(all);
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof TlsRequiredException) {
        return withTls(limit, exchange);
      }
      CommandFailure failure = explained(failed.getCause(), limit);
      if (failed.getCause() instanceof ConnectException refused) {
        failure.initCause(refused);
      }
      throw failure;
    } catch (InterruptedException stopped) {
      throw new CommandFailure(ExitCode.UNREACHABLE, "Interrupted while waiting for " + url + ".");
    }
  }

  /**
   * The daemon on this host serves https, although the URL says http. Its certificate may name only
   * the address that others use, so it is checked no more than a server without TLS would be.
   */
  private <T> T withTls(Duration limit, Callable<T> exchange) {
    url = url.withTls();
    sockets = sockets.or(() -> Optional.of(ClientTls.unverified()));
    return within(limit, exchange);
  }

  private Answer exchange(Call call, Duration limit) throws IOException {
    HttpURLConnection connection = opened(call, limit, "application/json");
    int status = connection.getResponseCode();
    String index = Optional.ofNullable(connection.getHeaderField("X-Ring-Index")).orElse("");
    return new Answer(status, body(connection, status), index, credential.advice(status));
  }

  /** After the head of the answer has come, and is a daemon's. */
  private HttpURLConnection opened(Call call, Duration limit, String accept) throws IOException {
    var connection =
        (HttpURLConnection) URI.create(url + call.path()).toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestMethod(call.method());
    connection.setConnectTimeout((int) Math.min(patience.read().toMillis(), limit.toMillis()));
    connection.setReadTimeout((int) limit.toMillis());
    connection.setInstanceFollowRedirects(false);
    connection.setRequestProperty("Accept", accept);
    if (connection instanceof HttpsURLConnection secured) {
      sockets.ifPresent(secured::setSSLSocketFactory);
      if (sockets.isPresent() && url.isLocal()) {
        secured.setHostnameVerifier((host, session) -> true);
      }
    }
    if (!credential.authorization().isEmpty()) {
      connection.setRequestProperty("Authorization", credential.authorization());
    }
    int status = send(call, connection);
    if (status < 100 || connection.getHeaderField(HEADER) == null) {
      throw foreign();
    }
    if (!url.secured() && url.isLocal() && connection.getHeaderField("Upgrade") != null) {
      throw new TlsRequiredException();
    }
    return connection;
  }

  /** Returns the status of the answer. */
  private static int send(Call call, HttpURLConnection connection) throws IOException {
    JsonNode body = call.body();
    if (body == null && !call.once()) {
      return connection.getResponseCode();
    }
    byte[] bytes = body == null ? new byte[0] : body.toString().getBytes(StandardCharsets.UTF_8);
    connection.setDoOutput(true);
    connection.setRequestProperty("Content-Type", "application/json");
    if (call.once()) {
      connection.setFixedLengthStreamingMode(bytes.length);
    }
    OutputStream out = connection.getOutputStream(); // connects
    try {
      out.write(bytes);
      out.close();
      return connection.getResponseCode();
    } catch (SocketException lost) {
      throw new UnansweredException(lost);
    }
  }

  /** The connection ended after a change was sent. */
  private static final class UnansweredException extends IOException {
    private static final long serialVersionUID = 1;

    private UnansweredException(SocketException cause) {
      super(cause);
    }
  }

  /** The daemon serves https only. */
  private static final class TlsRequiredException extends IOException {
    private static final long serialVersionUID = 1;
  }

  private static byte[] bytes(HttpURLConnection connection, int status) throws IOException {
    try (InputStream in =
        status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      return in == null ? new byte[0] : in.readNBytes(MAX + 1);
    }
  }

  private JsonNode body(HttpURLConnection connection, int status) throws IOException {
    try {
      byte[] bytes = bytes(connection, status);
      if (bytes.length == 0) {
        return MissingNode.getInstance();
      }
      String type =
          Optional.ofNullable(connection.getContentType()).orElse("").toLowerCase(Locale.ROOT);
      boolean json =
          type.startsWith("application/json") || type.startsWith("application/problem+json");
      if (!json || bytes.length > MAX) {
        throw foreign();
      }
      return JsonTree.read(bytes);
    } catch (JacksonException notJson) {
      throw foreign();
    }
  }

  private CommandFailure explained(@Nullable Throwable failure, Duration limit) {
    if (failure instanceof CommandFailure told) {
      return told;
    }
    if (failure instanceof SocketTimeoutException) {
      return silent(limit);
    }
    if (failure instanceof UnansweredException) {
      return new CommandFailure(
          ExitCode.UNREACHABLE,
          "The connection to "
              + url
              + " ended without an answer. The change may have been made: check before you repeat"
              + " it.");
    }
    if (failure instanceof UnknownHostException) {
      return unreachable("unknown host. Check --url.");
    }
    if (failure instanceof ConnectException || failure instanceof NoRouteToHostException) {
      String reason =
          String.valueOf(failure.getMessage())
              .toLowerCase(Locale.ROOT)
              .replaceAll(" *\\(.*\\)", "");
      return unreachable(reason + ". " + StartAdvice.of(url.isLocal(), Path.of("/")));
    }
    if (failure instanceof SSLException tls) {
      return unreachable(tlsTrouble(tls));
    }
    if (failure instanceof IOException) {
      return foreign();
    }
    throw new IllegalStateException("asking " + url, failure);
  }

  /** Why TLS failed, with the next step. */
  static String tlsTrouble(SSLException failure) {
    String why = String.valueOf(failure.getMessage());
    if (why.contains("plaintext") || why.contains("Unsupported or unrecognized")) {
      return "the server doesn't use TLS. Use http://.";
    }
    if (why.contains("Received fatal alert")) {
      return "the server rejected the client certificate (" + why + "). See --cert-file.";
    }
    if (Failures.hasCause(failure, CertificateExpiredException.class)) {
      return "the server's certificate has expired, or this host's clock is wrong. Renew"
          + " server.tls_cert_path there.";
    }
    if (Failures.hasCause(failure, CertificateNotYetValidException.class)) {
      return "the server's certificate isn't valid yet. This host's clock is probably wrong.";
    }
    if (why.startsWith("No name matching") || why.startsWith("No subject alternative")) {
      return "the server's certificate is for another name or address. In the URL, use one that it"
          + " contains.";
    }
    return why.startsWith("PKIX path")
        ? "the server's certificate isn't trusted. Use --ca-file=FILE with the CA that signed it."
        : "the server's certificate isn't trusted (" + why + "). Use --ca-file=FILE.";
  }

  private CommandFailure unreachable(String reason) {
    return new CommandFailure(ExitCode.UNREACHABLE, "Can't reach " + url + ": " + reason);
  }

  private CommandFailure silent(Duration limit) {
    String time = String.format(Locale.ROOT, "%.1f s", limit.toMillis() / 1000.0);
    return new CommandFailure(
        ExitCode.UNREACHABLE,
        "No answer from "
            + url
            + " within "
            + time
            + ". The daemon is stuck or overloaded, or another program uses this port. See --url=URL.");
  }

  private CommandFailure foreign() {
    return new CommandFailure(
        ExitCode.UNREACHABLE,
        "The server at " + url + " isn't ring-daemon. Check the port, or use --url=URL.");
  }
}
