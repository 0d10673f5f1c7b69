package io.ringdaemon.client.internal;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Asks Linux which user has the other end of a TCP connection on this host. Blocks, for longer the
 * more connections the host has, so ask about many at once.
 */
public final class SocketOwners {
  public static final boolean ARE_KNOWN = "Linux".equals(System.getProperty("os.name"));

  /** The connection is open, but the server hasn't accepted it yet. */
  public static final long NOT_ACCEPTED = -1;

  private static final long DEFAULT_OVERFLOW = 65534;

  // The columns of a row, after its number and its two addresses.
  private static final int STATE = 0;
  private static final int USER = 4;
  private static final int INODE = 6;

  private static final String ESTABLISHED = "01";
  private static final String HALF_OPEN = "03";

  /** Most peers are of one kind, so the table that had the last one is read first. */
  private static volatile boolean lastWasSix = true;

  /** A connection, as this process sees it. Hashing a record would delay each command's start. */
  public static final class Ends {
    private final InetSocketAddress own;
    private final InetSocketAddress peer;

    public Ends(InetSocketAddress own, InetSocketAddress peer) {
      this.own = own;
      this.peer = peer;
    }
  }

  private SocketOwners() {}

  /**
   * The user IDs of the peers. A connection is left out unless its peer's end is open, because
   * Linux shows a closed one as root's. A table that changes while it is read can skip a row, so it
   * is read a second time if one is missing.
   */
  public static Map<Ends, Long> ofPeers(Collection<Ends> connections) {
    Map<Ends, Long> found = new HashMap<>();
    boolean isSix = lastWasSix;
    for (int look = 0; look < 4 && found.size() < connections.size(); look++, isSix = !isSix) {
      Map<String, Ends> wanted = new HashMap<>();
      for (Ends ends : connections) {
        if (!found.containsKey(ends)) {
          wanted.put(text(ends.peer, isSix) + " " + text(ends.own, isSix), ends);
        }
      }
      search(Path.of(isSix ? "/proc/self/net/tcp6" : "/proc/self/net/tcp"), wanted, found);
      lastWasSix = isSix;
    }
    return found;
  }

  private static void search(Path table, Map<String, Ends> wanted, Map<Ends, Long> found) {
    try (BufferedReader rows = Files.newBufferedReader(table, StandardCharsets.US_ASCII)) {
      for (String row = rows.readLine(); row != null; row = rows.readLine()) {
        int from = row.indexOf(':') + 2;
        int to = row.indexOf(' ', row.indexOf(' ', from) + 1);
        Ends ends = wanted.get(row.substring(from, to));
        if (ends != null) {
          String[] columns = row.substring(to + 1).split(" +", -1);
          if (columns[STATE].equals(ESTABLISHED) || columns[STATE].equals(HALF_OPEN)) {
            found.put(
                ends, columns[INODE].equals("0") ? NOT_ACCEPTED : Long.parseLong(columns[USER]));
            wanted.remove(row.substring(from, to));
          }
          if (wanted.isEmpty()) {
            return;
          }
        }
      }
    } catch (IOException noSuchTable) {
      // as without IPv6
    }
  }

  /** Linux prints an address as words of 32 bits, each in the order of the processor. */
  private static String text(InetSocketAddress address, boolean isSix) {
    byte[] ip = address.getAddress().getAddress();
    ByteBuffer words = ByteBuffer.allocate(isSix ? 16 : ip.length);
    if (ip.length < words.capacity()) {
      words.putLong(0).putInt(0xFFFF); // how a socket of IPv6 shows an address of IPv4
    }
    words.put(ip).flip().order(ByteOrder.nativeOrder());
    HexFormat hex = HexFormat.of().withUpperCase();
    StringBuilder text = new StringBuilder();
    while (words.hasRemaining()) {
      text.append(hex.toHexDigits(words.getInt()));
    }
    return text.append(':').append(hex.toHexDigits((short) address.getPort())).toString();
  }

  /** The user ID of this process; -1 if it is unknown. */
  public static long ownUser() {
    Optional<List<String>> row = rowOf("/proc/self/status", "\t", 0, "Uid:");
    return row.isPresent() ? Long.parseLong(row.get().get(2)) : -1;
  }

  /**
   * Whether this is the ID that Linux shows for every user outside this process's user namespace.
   * It must get no rights, because it can stand for anybody.
   */
  public static boolean isOverflow(long user) {
    // A stream, because Linux answers only the first read of such a file.
    try (BufferedReader file = Files.newBufferedReader(Path.of("/proc/sys/kernel/overflowuid"))) {
      return user == Long.parseLong(file.readLine());
    } catch (IOException | NumberFormatException hidden) {
      return user == DEFAULT_OVERFLOW;
    }
  }

  /** The name of a user in /etc/passwd, or else its ID. */
  public static String nameOf(long user) {
    String id = Long.toString(user);
    Optional<List<String>> row = rowOf("/etc/passwd", ":", 2, id);
    return row.isPresent() ? row.get().getFirst() : id;
  }

  /** The first row of a table of the system that has {@code value} in {@code column}. */
  public static Optional<List<String>> rowOf(
      String file, String separator, int column, String value) {
    try {
      for (String line :
          new String(Files.readAllBytes(Path.of(file)), StandardCharsets.UTF_8).split("\n", -1)) {
        List<String> row = List.of(line.split(separator, -1));
        if (row.size() > 3 && row.get(column).equals(value)) {
          return Optional.of(row);
        }
      }
    } catch (IOException unreadable) {
      // nothing is known
    }
    return Optional.empty();
  }
}
