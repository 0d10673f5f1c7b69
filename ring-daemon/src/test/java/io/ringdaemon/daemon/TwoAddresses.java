package io.ringdaemon.daemon;

import io.ringdaemon.daemon.cli.Main;
import io.ringdaemon.daemon.process.BoundedRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A Java process for which the host {@link #HOST} is 127.0.0.2 and then 127.0.0.1. */
public final class TwoAddresses {
  public static final String HOST = "two.example";

  /** A name of 127.0.0.1 as Docker Compose makes them. */
  public static final String UNDERSCORED = "shop_catalog_1";

  private TwoAddresses() {}

  /** Runs the main method of {@code program}, which may call {@link #begin} first; its output. */
  public static String run(Class<?> program, Path folder, String argument) throws IOException {
    Path hosts = folder.resolve("hosts");
    Files.writeString(
        hosts, "127.0.0.2 %s\n127.0.0.1 %s %s localhost\n".formatted(HOST, HOST, UNDERSCORED));
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Djdk.net.hosts.file=" + hosts,
            "-XX:TieredStopAtLevel=1",
            "-Dsun.net.inetaddr.ttl=0",
            "-cp",
            System.getProperty("java.class.path"),
            program.getName(),
            argument);
    return BoundedRun.run(command, Map.of(), Duration.ofMinutes(1)).output();
  }

  /** In that process: {@link #HOST} has only {@code address} from now on; none if it is empty. */
  public static void moveTo(String address) throws IOException {
    Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
    Files.writeString(hosts, address.isEmpty() ? "" : address + " " + HOST + "\n");
  }

  /** Sets what the program itself sets when it starts. */
  public static void begin() {
    Main.main(new String[] {"version"});
  }
}
