package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.ringdaemon.FreePorts;
import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.TwoAddresses;
import io.ringdaemon.store.TestCertificate;
import io.ringdaemon.store.Tls;
import io.ringdaemon.text.Failures;
import io.ringdaemon.web.http.Response;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLServerSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Forwarding goes on after a receiver failed, over real connections. */
@Timeout(60)
class ReceiverTest {
  private static final Duration LONG = Duration.ofSeconds(10);

  /** One more than a client has connections. */
  private static final int MANY = 65;

  private enum Reply {
    OK,
    CLOSE,
    SILENCE
  }

  private final List<Server> servers = new ArrayList<>();
  private final List<Receivers> clients = new ArrayList<>();
  private Tls tls = tls("", "", "");

  static Tls tls(String cert, String key, String ca) {
    return new Tls(cert, key, ca, "", false, List.of(), "");
  }

  /** Answers requests without a body as it is told; at first, and after that, with success. */
  private static final class Server implements AutoCloseable {
    private final ServerSocket listening;
    private final Queue<Socket> open = new ConcurrentLinkedQueue<>();
    private final Queue<Reply> replies = new ConcurrentLinkedQueue<>();
    private final AtomicInteger requests = new AtomicInteger();

    private Server(int port) throws IOException {
      this(new ServerSocket(port, 100, InetAddress.getLoopbackAddress()));
    }

    private Server(ServerSocket listening) {
      this.listening = listening;
      start(this::accept);
    }

    private static void start(Runnable work) {
      Thread thread = new Thread(work, "receiver");
      thread.setDaemon(true);
      thread.start();
    }

    private URI url() {
      return URI.create("http://127.0.0.1:" + listening.getLocalPort() + "/write");
    }

    private void accept() {
      try {
        while (true) {
          Socket socket = listening.accept();
          open.add(socket);
          if (listening.isClosed()) { // accept() can still succeed while another thread closes it
            socket.close();
          } else {
            start(() -> serve(socket));
          }
        }
      } catch (IOException closed) {
        // the test is over, or this server is down
      }
    }

    private void serve(Socket socket) {
      try (socket) {
        BufferedReader in =
            new BufferedReader(
                new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
          if (line.isEmpty()) {
            requests.incrementAndGet();
            Reply reply = replies.isEmpty() ? Reply.OK : replies.poll();
            if (reply == Reply.CLOSE) {
              return;
            }
            if (reply == Reply.OK) {
              socket
                  .getOutputStream()
                  .write("HTTP/1.1 204 No Content\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            }
          }
        }
      } catch (IOException closed) {
        // by the client
      }
    }

    @Override
    public void close() throws IOException {
      listening.close();
      for (Socket socket : open) {
        socket.close();
      }
    }
  }

  private Server server(int port) throws IOException {
    Server server = new Server(port);
    servers.add(server);
    return server;
  }

  private Receivers client(Duration timeout, URI... urls) {
    Receivers client = new Receivers(List.of(urls), timeout, tls);
    clients.add(client);
    return client;
  }

  @AfterEach
  void close() throws IOException {
    clients.forEach(Receivers::close);
    for (Server server : servers) {
      server.close();
    }
  }

  private static CompletableFuture<Response> post(Receivers client) {
    return client.post(Map.of(), new byte[0]);
  }

  private static boolean delivered(Receivers client) {
    return post(client).handle((response, failure) -> failure == null).join();
  }

  @Test
  @Tag("slow")
  void allAddressesOfAHostAreTried(@TempDir Path folder) throws Exception {
    String url = server(0).url().toString().replace("127.0.0.1", TwoAddresses.HOST);

    assertThat(TwoAddresses.run(ReceiverTest.class, folder, url)).endsWith("delivered: true");
  }

  /** Posts to {@code args[0]} in a process of its own. */
  public static void main(String[] args) {
    TwoAddresses.begin();
    boolean delivered =
        delivered(new Receivers(List.of(URI.create(args[0])), LONG, tls("", "", "")));
    System.out.println("delivered: " + delivered);
    System.exit(0);
  }

  private static String failure(Receivers client) {
    return post(client).handle((response, failure) -> Failures.message(failure)).join();
  }

  @Test
  @Tag("slow")
  void aReceiverCanHaveAPrivateCaAndRequireACertificate(@TempDir Path folder) throws Exception {
    TestCertificate both = TestCertificate.make(folder, "receiver");
    String cert = both.cert().toString();
    JdkSslContext context =
        (JdkSslContext)
            SslContextBuilder.forServer(both.cert().toFile(), both.key().toFile())
                .sslProvider(SslProvider.JDK)
                .trustManager(both.cert().toFile())
                .build();
    SSLServerSocket socket =
        (SSLServerSocket)
            context
                .context()
                .getServerSocketFactory()
                .createServerSocket(0, 100, InetAddress.getLoopbackAddress());
    socket.setNeedClientAuth(true);
    servers.add(new Server(socket));
    URI url = URI.create("https://127.0.0.1:" + socket.getLocalPort());

    assertThat(failure(client(LONG, url))).contains("TLS with " + url, "ha.tls_ca_path");
    assertThat(delivered(client(LONG, url, server(0).url()))).as("the next is tried").isTrue();
    tls = tls("", "", cert);
    assertThat(failure(client(LONG, url))).contains(url.toString()).doesNotContain("tls_ca_path");
    tls = tls(cert, both.key().toString(), cert);
    assertThat(delivered(client(LONG, url))).isTrue();
  }

  @Test
  void afterAReceiverGaveNoAnswerTheNextIsUsed() throws Exception {
    Server first = server(0);
    first.replies.addAll(List.of(Reply.OK, Reply.CLOSE, Reply.CLOSE));
    Server second = server(0);
    Receivers client = client(LONG, first.url(), second.url());
    assertThat(delivered(client)).isTrue();

    assertThat(failure(client)).endsWith(first.url().getPort() + " closed the connection");
    assertThat(delivered(client)).isTrue();
    assertThat(second.requests).hasValue(1);
  }

  @Test
  void connectionsAreUsedAgain() throws Exception {
    Server server = server(0);
    Receivers client = client(LONG, server.url());

    for (int i = 0; i < MANY; i++) {
      assertThat(delivered(client)).isTrue();
    }

    assertThat(server.open).hasSize(1);
  }

  @Test
  void aRequestOnAConnectionThatHadBeenIdleTooLongIsRepeated() throws Exception {
    Server server = server(0);
    server.replies.addAll(List.of(Reply.OK, Reply.CLOSE));
    Receivers client = client(LONG, server.url());

    assertThat(delivered(client)).isTrue();
    assertThat(delivered(client)).isTrue();

    assertThat(server.requests).hasValue(3);
  }

  @Test
  void aRequestThatMayHaveBeenHandledIsNotRepeated() throws Exception {
    Server server = server(0);
    server.replies.add(Reply.CLOSE);

    assertThat(delivered(client(LONG, server.url()))).isFalse();

    assertThat(server.requests).hasValue(1);
  }

  @Test
  void connectionsThatWereClosedMakeRoomForOthers() throws Exception {
    Server server = server(0);
    Receivers client = client(LONG, server.url());
    for (int i = 0; i < MANY; i++) {
      server.replies.add(Reply.CLOSE);
      assertThat(delivered(client)).isFalse();
    }

    assertThat(delivered(client)).isTrue();
  }

  @Test
  void connectionsWithoutAnAnswerMakeRoomForOthers() throws Exception {
    Server server = server(0);
    Receivers client = client(Duration.ofMillis(300), server.url());
    List<CompletableFuture<Response>> silent = new ArrayList<>();
    for (int i = 0; i < MANY; i++) {
      server.replies.add(Reply.SILENCE);
      silent.add(post(client));
    }
    assertThat(silent).allMatch(one -> one.handle((answer, failure) -> failure != null).join());
    server.replies.clear();

    Awaitility.await("a request is delivered") // the time limit is short for a busy host
        .atMost(Duration.ofSeconds(20))
        .until(() -> delivered(client));
  }

  /** Otherwise it would end a later request on the same connection. */
  @Test
  @Tag("slow")
  void theTimeLimitOfARequestEndsWithItsAnswer() throws Exception {
    Server server = server(0);
    assertThat(delivered(client(Duration.ofMinutes(1), server.url())))
        .isTrue(); // loads the classes

    Stalls.repeatIfStalled(
        Duration.ofMillis(200),
        () -> assertThat(oneConnectionIsEnough(server, Duration.ofMillis(300))).isTrue());
  }

  /** Posts requests for twice as long as one may take. */
  private boolean oneConnectionIsEnough(Server server, Duration timeout) {
    int before = server.open.size();
    Receivers client = client(timeout, server.url());
    long began = System.nanoTime();
    while (System.nanoTime() - began < 2 * timeout.toNanos()) {
      delivered(client);
    }
    return server.open.size() == before + 1;
  }

  @Test
  void theReceiverThatWasReachedLastIsKeptUntilItFails() throws Exception {
    int port = FreePorts.one();
    Server second = server(0);
    Receivers client = client(LONG, URI.create("http://127.0.0.1:" + port + "/"), second.url());
    assertThat(delivered(client)).isTrue();

    Server first = server(port);
    assertThat(delivered(client)).isTrue();
    assertThat(first.requests).hasValue(0);
    assertThat(second.requests).hasValue(2);

    second.close();
    // A request that meets the server while it closes fails, and Prometheus repeats it.
    Awaitility.await().atMost(LONG).until(() -> delivered(client));
    assertThat(first.requests).hasValue(1);
  }
}
