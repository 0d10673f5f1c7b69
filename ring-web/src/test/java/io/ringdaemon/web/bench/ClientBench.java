package io.ringdaemon.web.bench;

import com.sun.management.OperatingSystemMXBean;
import io.ringdaemon.client.RingClient;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.PlainHttp;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;

/**
 * What the client libraries cost ({@code scripts/bench clients}): lookups by HTTP, Java and Python,
 * the memory of a client, and a daemon with 1,000 of them. Clients run in processes of their own.
 */
final class ClientBench {
  private static final int FOLLOWERS = 1000;
  private static final int WARM_UP = 10; // changes that aren't measured
  private static final int CHANGES = 30;
  private static final String PYTHON =
      """
      import sys, time
      from ringdaemon import RingClient
      def resident():
        return next(int(line.split()[1]) for line in open("/proc/self/status") if line.startswith("VmRSS")) / 1024
      before = resident()
      client = RingClient("default", [sys.argv[1]])
      client.wait(60)
      time.sleep(1)
      memory = resident() - before
      keys = [f"user-{i}" for i in range(200000)]
      times = []
      for key in keys:
        began = time.perf_counter_ns()
        client.owner(key)
        times.append(time.perf_counter_ns() - began)
      times.clear()
      began = time.perf_counter()
      for key in keys:
        client.owner(key)
      rate = len(keys) / (time.perf_counter() - began)
      for key in keys:
        began = time.perf_counter_ns()
        client.owner(key)
        times.append(time.perf_counter_ns() - began)
      times.sort()
      print(f"  {'Python: owner(key)':<40} {rate:>14,.0f} {times[len(times) * 99 // 100] / 1000:>10.2f} us")
      print(f"  {'memory of a Python client':<40} {memory:>14.1f} MB")
      """;

  private ClientBench() {}

  public static void main(String[] args) throws Exception {
    switch (args.length == 0 ? "" : args[0]) {
      case "java" -> lookUp(args[1]);
      case "followers" -> follow(Integer.parseInt(args[1]));
      default -> all();
    }
  }

  private static void all() throws Exception {
    FakeService service = new FakeService();
    Ring ring = Views.ring("default", 3, Views.many("pod", 1000, 128, "a", "b", "c"));
    service.with(ring, "pod-0001");
    var metrics = new PrometheusMetrics();
    HttpServer server =
        PlainHttp.server(
            WebRoutes.of(
                service, metrics, CsrfGuard.anyHost(), PlainHttp.gate(metrics), PlainHttp.TIMERS),
            metrics);
    int port = server.start("127.0.0.1", 0).toCompletableFuture().join().getPort();
    String url = "http://127.0.0.1:" + port;
    try {
      System.out.printf("  %-40s %14s %13s%n", "1,000 instances x 128 tokens", "lookups/s", "p99");
      http(port);
      run(child("java", url));
      ProcessBuilder python = new ProcessBuilder("python3", "-c", PYTHON, url);
      python.environment().put("PYTHONPATH", Path.of("clients", "python").toString());
      python.environment().put("PYTHONDONTWRITEBYTECODE", "1");
      run(python);
      followers(service, ring, port);
    } finally {
      server.stop().toCompletableFuture().join();
    }
  }

  private static ProcessBuilder child(String... args) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                ClientBench.class.getName()));
    command.addAll(List.of(args));
    return new ProcessBuilder(command);
  }

  private static void run(ProcessBuilder child) throws Exception {
    if (child.inheritIO().start().waitFor() != 0) {
      throw new IllegalStateException("failed: " + child.command());
    }
  }

  /** One request after the other on one connection. */
  private static void http(int port) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setTcpNoDelay(true);
      OutputStream out = socket.getOutputStream();
      BufferedReader in =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
      measure(
          "HTTP: GET .../owners?key=",
          50_000,
          1,
          i -> {
            String request =
                "GET /api/v1/rings/default/owners?key=user-" + i + " HTTP/1.1\r\nHost: a\r\n\r\n";
            try {
              out.write(request.getBytes(StandardCharsets.US_ASCII));
              while (!in.readLine().startsWith("{")) {
                // the head
              }
            } catch (IOException e) {
              throw new IllegalStateException(e);
            }
          });
    }
  }

  /** In a process of its own: the Java client. */
  private static void lookUp(String url) throws Exception {
    long before = heap();
    try (RingClient client = RingClient.builder("default").daemon(url).connect()) {
      client.await(Duration.ofMinutes(1));
      TimeUnit.SECONDS.sleep(1);
      long memory = heap() - before;
      String[] keys = new String[1 << 16];
      Arrays.setAll(keys, i -> "user-" + i);
      long[] sum = new long[1];
      measure(
          "Java: owner(key)",
          5_000_000,
          100,
          i -> sum[0] += client.owner(keys[i & 0xFFFF]).id().length());
      measure(
          "Java: ring().ownersPacked(hash)",
          50_000_000,
          100,
          i -> sum[0] += client.ring().ownersPacked(i * 0x9E3779B9, Operation.LIVE));
      measure(
          "Java: hash of a key alone",
          50_000_000,
          100,
          i -> sum[0] += client.ring().tokenOf(keys[i & 0xFFFF]));
      System.out.printf(
          "  %-40s %14.1f MB%s%n", "memory of a Java client", memory / 1e6, sum[0] == 0 ? " " : "");
    }
  }

  private static long heap() throws InterruptedException {
    for (int i = 0; i < 3; i++) {
      System.gc();
      TimeUnit.MILLISECONDS.sleep(50);
    }
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  /** Rate of one thread, and the 99th percentile of batches, divided by their size. */
  private static void measure(String name, int calls, int batch, IntConsumer call) {
    for (int i = 0; i < calls / 2; i++) {
      call.accept(i);
    }
    double[] nanos = new double[calls / batch];
    long began = System.nanoTime();
    long last = began;
    for (int i = 0; i < nanos.length; i++) {
      for (int j = 0; j < batch; j++) {
        call.accept(i * batch + j);
      }
      long now = System.nanoTime();
      nanos[i] = (double) (now - last) / batch;
      last = now;
    }
    double rate = calls * 1e9 / (last - began);
    Arrays.sort(nanos);
    System.out.printf(
        "  %-40s %,14.0f %10.2f us%n", name, rate, nanos[nanos.length * 99 / 100] / 1000);
  }

  /** A change each second, and 1,000 clients that hear of it. */
  private static void followers(FakeService service, Ring first, int port) throws Exception {
    Process clients =
        child("followers", "" + port).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (BufferedReader out = clients.inputReader()) {
      out.readLine(); // all have the ring
      Ring warm = first;
      for (int i = 0; i < WARM_UP; i++) {
        warm = change(service, warm, i);
        TimeUnit.MILLISECONDS.sleep(500);
      }
      TimeUnit.SECONDS.sleep(5);
      double idle = cores(() -> TimeUnit.SECONDS.sleep(10));
      double busy =
          cores(() -> {
            Ring ring = service.rings().get(0).ring();
            for (int i = 0; i < CHANGES; i++) {
              ring = change(service, ring, i);
              TimeUnit.SECONDS.sleep(1);
            }
          });
      System.out.printf(
          "  daemon with %,d clients: %.2f %% of a core at rest, %.2f %% with a change each second%n",
          FOLLOWERS, idle * 100, busy * 100);
      clients.getOutputStream().close();
      out.lines().forEach(System.out::println);
    } finally {
      clients.destroyForcibly();
    }
  }

  /** One instance changes its state. The version is the time, which clients compare with theirs. */
  private static Ring change(FakeService service, Ring ring, int number) {
    List<Instance> instances = new ArrayList<>(ring.instances());
    Instance was = instances.get(number);
    InstanceState state =
        was.state() == InstanceState.ACTIVE ? InstanceState.LEAVING : InstanceState.ACTIVE;
    instances.set(
        number,
        new Instance(
            was.desc().withState(state), was.owned(), was.health(), was.stateSince(), false));
    Ring next = ring.next(Long.toString(System.nanoTime()), Views.NOW, instances);
    service.with(next, "pod-0001");
    return next;
  }

  /** What to measure. */
  private interface Work {
    void run() throws InterruptedException;
  }

  private static double cores(Work work) throws InterruptedException {
    var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    long cpu = system.getProcessCpuTime();
    long began = System.nanoTime();
    work.run();
    return (double) (system.getProcessCpuTime() - cpu) / (System.nanoTime() - began);
  }

  /** The parent closes our input at the end. */
  private static void waitForEnd(Selector selector, AtomicBoolean ended) {
    try {
      while (System.in.read() >= 0) {
        // nothing is sent
      }
    } catch (IOException gone) {
      // the parent has ended
    }
    ended.set(true);
    selector.wakeup();
  }

  /** In a process of its own: clients that only read. */
  private static void follow(int port) throws IOException {
    Selector selector = Selector.open();
    ByteBuffer request =
        StandardCharsets.US_ASCII.encode(
            """
            GET /api/v1/rings/default?tokens=true HTTP/1.0\r
            Host: a\r
            Accept: text/event-stream\r
            \r
            """);
    ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
    for (int i = 0; i < FOLLOWERS; i++) {
      SocketChannel channel =
          SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      channel.write(request.duplicate());
      int end = 0;
      while (end < 2) { // empty lines: after the head, and after the ring
        channel.read(buffer.clear());
        String read = new String(buffer.array(), 0, buffer.position(), StandardCharsets.US_ASCII);
        end += read.contains("\r\n\r\n") ? 1 : 0;
        end += read.endsWith("\n\n") ? 1 : 0;
      }
      channel.configureBlocking(false);
      channel.register(selector, SelectionKey.OP_READ);
    }
    System.out.println("ready");
    Map<Long, List<Long>> delays = new TreeMap<>(); // by the time of the change
    AtomicBoolean ended = new AtomicBoolean();
    Thread end = new Thread(() -> waitForEnd(selector, ended));
    end.setDaemon(true);
    end.start();
    while (!ended.get()) {
      selector.select();
      for (SelectionKey key : selector.selectedKeys()) {
        int length = ((SocketChannel) key.channel()).read(buffer.clear());
        long now = System.nanoTime();
        String read = new String(buffer.array(), 0, Math.max(0, length), StandardCharsets.US_ASCII);
        int at = read.indexOf("\"hash\":\"");
        if (at >= 0) {
          long changed = Long.parseLong(read.substring(at + 8, read.indexOf('"', at + 8)));
          delays.computeIfAbsent(changed, time -> new ArrayList<>()).add(now - changed);
        }
      }
      selector.selectedKeys().clear();
    }
    List<List<Long>> measured = delays.values().stream().skip(WARM_UP).toList();
    List<Long> all = measured.stream().flatMap(List::stream).sorted().toList();
    List<Long> last = measured.stream().map(Collections::max).sorted().toList();
    System.out.printf(
        "  from a change to a client: p50 %.1f ms, p99 %.1f ms; to all %,d: median %.1f ms, max %.1f ms%n",
        all.get(all.size() / 2) / 1e6,
        all.get(all.size() * 99 / 100) / 1e6,
        FOLLOWERS,
        last.get(last.size() / 2) / 1e6,
        last.get(last.size() - 1) / 1e6);
  }
}
