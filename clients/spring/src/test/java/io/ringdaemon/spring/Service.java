package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One run of an application beside a daemon, with {@code server.port=0}. */
final class Service {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  final DaemonProcess host;
  final Process process;
  private final Cluster cluster;
  private final Path log;
  private int port;

  /** {@code program}: the main class and further arguments. */
  Service(
      Cluster cluster,
      DaemonProcess host,
      String classPath,
      Map<String, String> variables,
      String... program)
      throws IOException {
    this.cluster = cluster;
    this.host = host;
    this.log = host.log.resolveSibling("shop-" + cluster.otherLogs.size() + ".log");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                classPath));
    command.addAll(List.of(program));
    command.addAll(
        List.of(
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--report.cron=*/2 * * * * *",
            "--management.endpoint.health.show-details=always"));
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    builder.environment().putAll(variables);
    process = builder.start();
    cluster.otherLogs.add(log);
  }

  Service awaitReady() throws IOException {
    Pattern started = Pattern.compile("Tomcat started on port (\\d+)");
    cluster.until(
        SOON, "its port is open", () -> started.matcher(output()).find() || !process.isAlive());
    Matcher found = started.matcher(output());
    assertThat(found.find()).as(output()).isTrue();
    port = Integer.parseInt(found.group(1));
    cluster.until(
        SOON, "it is ready", () -> get("/actuator/health/readiness").join().startsWith("200"));
    return this;
  }

  String output() throws IOException {
    return Files.readString(log);
  }

  long count(String text) throws IOException {
    return output().lines().filter(line -> line.startsWith(text)).count();
  }

  /** The status and the body, or the failure. */
  CompletableFuture<String> get(String path) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).timeout(SOON).build();
    return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .handle((answer, failure) ->
            failure == null ? answer.statusCode() + " " + answer.body() : failure.toString());
  }

  void awaitEnd() {
    cluster.until(SOON, "it ends", () -> !process.isAlive());
  }
}
