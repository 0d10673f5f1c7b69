package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Profilers and tracers are agents in JAVA_OPTS. They see each class, also those in the archive.
 */
@Tag("slow")
class JavaAgentIT {
  @TempDir Path folder;

  /** Changes nothing. */
  public static final class Agent implements ClassFileTransformer {
    public static void premain(String arguments, Instrumentation jvm) {
      jvm.addTransformer(new Agent());
      System.out.println("the agent runs");
    }
  }

  private Path agent() throws IOException {
    Path jar = folder.resolve("agent.jar");
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", Agent.class.getName());
    String file = Agent.class.getName().replace('.', '/') + ".class";
    try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream code = Agent.class.getResourceAsStream("/" + file)) {
      out.putNextEntry(new JarEntry(file));
      code.transferTo(out);
    }
    return jar;
  }

  @Test
  void aDaemonRunsWithAnAgent() throws IOException {
    List<String> env = List.of("env", "JAVA_OPTS=-javaagent:" + agent());
    try (Cluster cluster = new Cluster(folder)) {
      DaemonProcess daemon =
          new DaemonProcess(
              "a",
              DaemonProcess.freePort(),
              DaemonProcess.freePort(),
              folder,
              List.of(),
              command -> Stream.concat(env.stream(), command.stream()).toList());
      cluster.nodes.add(daemon);
      cluster.settled(cluster.nodes, Duration.ofMinutes(3));
      assertThat(daemon.log).content().contains("the agent runs");
    }
  }
}
