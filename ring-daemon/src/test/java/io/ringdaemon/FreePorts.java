package io.ringdaemon;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports for programs that tests start. They lie below those a system takes for outgoing connections
 * (Linux: from 32768), one of which would else take the port before its program or while that is
 * restarted. Tests in several JVMs never get the same one: each keeps a second port open for every
 * port it got, until it ends.
 */
public final class FreePorts {
  private static final int FIRST = 15_000;
  private static final int COUNT = 8_500;

  /** Where to go on, so that the ports left stay together for long runs. */
  private static int next = ThreadLocalRandom.current().nextInt(COUNT);

  /** At the ports got, each {@link #COUNT} higher. */
  private static final Map<Integer, ServerSocket> CLAIMS = new ConcurrentHashMap<>();

  private FreePorts() {}

  /** A port that was free a moment ago. */
  public static int one() {
    return run(1);
  }

  /** The first of {@code count} ports in a row that were free a moment ago. */
  public static synchronized int run(int count) {
    int found = 0;
    for (int tries = 0; tries < COUNT + count; tries++) {
      found = next < COUNT && claim(FIRST + next) ? found + 1 : 0;
      next = (next + 1) % (COUNT + 1);
      if (found == count) {
        return FIRST + next - count;
      }
    }
    throw new AssertionError("no " + count + " free ports in a row");
  }

  /** The lower of two such ports that lie {@code distance} apart. */
  public static synchronized int pair(int distance) {
    int port = one();
    while (port + distance >= FIRST + COUNT || !claim(port + distance)) {
      port = one();
    }
    return port;
  }

  private static boolean claim(int port) {
    Optional<ServerSocket> claim = open(port + COUNT);
    claim.ifPresent(socket -> CLAIMS.put(port, socket));
    return claim.isPresent() && free(port);
  }

  private static boolean free(int port) {
    try (ServerSocket socket = new ServerSocket(port)) {
      return socket.isBound();
    } catch (BindException taken) {
      return false;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private static Optional<ServerSocket> open(int port) {
    try {
      return Optional.of(new ServerSocket(port));
    } catch (BindException taken) {
      return Optional.empty();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
