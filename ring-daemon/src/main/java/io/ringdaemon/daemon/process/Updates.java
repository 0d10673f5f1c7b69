package io.ringdaemon.daemon.process;

import io.ringdaemon.daemon.local.Background;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets this process outlive an update of Java or of ring-daemon, which replaces or deletes the
 * files that it was started from. A file that is open stays readable, so all that might be needed
 * later is opened early.
 */
public final class Updates {
  /** Most commands have ended by then, and needn't pay for it. */
  private static final long DELAY_NANOS = 3_000_000_000L;

  /** Each loads one of the JDK's native libraries. */
  private static final List<String> NATIVE_USERS =
      List.of(
          "java.net.InetAddress",
          "sun.nio.ch.Net",
          "jdk.net.ExtendedSocketOptions",
          "java.util.zip.Inflater");

  private static final List<String> NATIVE_USERS_OF_DAEMON =
      List.of(
          "java.lang.management.ManagementFactory",
          "com.sun.management.internal.PlatformMBeanProviderImpl");

  private Updates() {}

  /** Must be called before any process is started. */
  public static void prepare(boolean isDaemon) {
    // Otherwise Java starts processes through the program jspawnhelper, whose new version refuses
    // an older Java.
    if (File.separatorChar == '/') {
      System.getProperties().putIfAbsent("jdk.lang.Process.launchMechanism", "FORK");
    }
    Background.thread("open-files", new Opener(isDaemon)).start();
  }

  /** No lambda, because the first one costs each command some milliseconds. */
  private record Opener(boolean isDaemon) implements Runnable {
    @Override
    public void run() {
      LockSupport.parkNanos(DELAY_NANOS);
      openJars(Updates.class.getClassLoader());
      NATIVE_USERS.forEach(Updates::initialize);
      if (isDaemon) {
        NATIVE_USERS_OF_DAEMON.forEach(Updates::initialize);
      }
    }
  }

  /**
   * A class loader opens a jar only when it first searches there. Resources are read through a
   * second handle, which the JDK keeps once one of them has been read.
   */
  public static void openJars(ClassLoader loader) {
    try {
      for (URL manifest : Collections.list(loader.getResources("META-INF/MANIFEST.MF"))) {
        manifest.openStream().close();
      }
    } catch (IOException alreadyReplaced) {
      System.getLogger("io.ringdaemon")
          .log(
              System.Logger.Level.WARNING,
              "Restart this program, because its files were replaced while it started: {0}",
              alreadyReplaced.getMessage());
    }
  }

  private static void initialize(String name) {
    try {
      Class.forName(name);
    } catch (ClassNotFoundException notInThisJava) {
      // Then its library isn't needed either.
    }
  }
}
