package io.ringdaemon.pool.internal;

import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Rules for what operators set for a pool besides its list. Pure. */
public final class Settings {
  public static final Duration MAX_JOIN_DELAY = Duration.ofHours(1);

  /** Of the name of a column, or of a zone. */
  public static final int MAX_NAME_BYTES = 100;

  private static final int SIZE_WITHOUT_MAX = 100;

  private Settings() {}

  /** Whether a text can name a column or a zone. An empty one names none. */
  public static boolean isName(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length <= MAX_NAME_BYTES
        && Printable.text(text).equals(text);
  }

  /** Whether items are placed by more than their count. */
  public static boolean affectPlacement(PoolSettings settings) {
    return settings.getJoinDelay() > 0 || settings.getShareByMax() || !columns(settings).isEmpty();
  }

  public static boolean areDefault(PoolSettings settings) {
    return !affectPlacement(settings) && !settings.getPaused();
  }

  /** Whether they have the same effect, whoever has set them and when. */
  public static boolean areSame(PoolSettings one, PoolSettings other) {
    return one.getPaused() == other.getPaused() && options(one).equals(options(other));
  }

  /** The fields of the items' data that are meant for the leader. */
  public static List<String> columns(PoolSettings settings) {
    return Stream.of(settings.getWeightColumn(), settings.getZoneColumn())
        .filter(it -> !it.isEmpty())
        .toList();
  }

  /** A worker's share, relative to those of the others. */
  public static int size(PoolSettings settings, PoolWorker worker) {
    if (!settings.getShareByMax()) {
      return 1;
    }
    return worker.hasMax() ? Math.max(1, worker.getMax()) : SIZE_WITHOUT_MAX;
  }

  /** The options of {@code ring-daemon pool} that differ from the defaults, without the pause. */
  public static String options(PoolSettings settings) {
    StringJoiner options = new StringJoiner(" ");
    if (settings.getJoinDelay() > 0) {
      options.add("--join-delay=" + GoDuration.print(Duration.ofMillis(settings.getJoinDelay())));
    }
    if (!settings.getWeightColumn().isEmpty()) {
      options.add("--weight-column=" + shellWord(settings.getWeightColumn()));
    }
    if (!settings.getZoneColumn().isEmpty()) {
      options.add("--zone-column=" + shellWord(settings.getZoneColumn()));
    }
    if (settings.getShareByMax()) {
      options.add("--share-by=max");
    }
    return options.toString();
  }

  /** The commands that give a pool with the defaults these settings. */
  public static List<String> commands(String pool, PoolSettings settings) {
    return Stream.of(options(settings), settings.getPaused() ? "--pause" : "")
        .filter(it -> !it.isEmpty())
        .map(it -> "ring-daemon pool " + pool + " " + it)
        .toList();
  }

  /** For a name in a command that an operator may paste into a shell. */
  public static String shellWord(String text) {
    return text.matches("[\\w.@:-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
