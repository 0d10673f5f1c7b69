package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.disk.DataDir;
import java.io.IOException;
import java.util.concurrent.CompletionStage;

/**
 * Whether this host is drained. The file {@code drained} keeps that through a restart.
 *
 * <pre>
 *   WORKING ──safe drain──▶ DRAINED, safe ──plain drain──▶ DRAINED, plain ◀──plain drain── WORKING
 *      ▲                        │                               │
 *      └────────any undo────────┴───────an undo without "safe"──┘
 * </pre>
 */
sealed interface DrainState {
  String FILE = "drained";
  String SAFE_TEXT = "safe\n";
  String PLAIN_TEXT = "drained\n";

  /** The host takes work. */
  record Working() implements DrainState {
    @Override
    public Drained afterDrain(boolean isSafe, long now) {
      return new Drained(isSafe, now, new MovedWork());
    }

    @Override
    public DrainState afterUndo(boolean onlySafe) {
      return this;
    }

    @Override
    public String text() {
      return "";
    }
  }

  /**
   * The host takes no work.
   *
   * @param isSafe whether only safe drains have drained it
   * @param askedAt elapsed nanoseconds at the latest request to drain
   */
  record Drained(boolean isSafe, long askedAt, MovedWork moved) implements DrainState {
    @Override
    public Drained afterDrain(boolean isSafeToo, long now) {
      return new Drained(isSafe && isSafeToo, now, moved);
    }

    @Override
    public DrainState afterUndo(boolean onlySafe) {
      return onlySafe && !isSafe ? this : new Working();
    }

    @Override
    public String text() {
      return isSafe ? SAFE_TEXT : PLAIN_TEXT;
    }
  }

  Drained afterDrain(boolean isSafe, long now);

  DrainState afterUndo(boolean onlySafe);

  /** The content of the file. */
  String text();

  default CompletionStage<Void> save(DataDir dir) {
    return dir.write(dir.resolve(FILE), this::text);
  }

  /** Blocks. A file that is damaged or can't be read keeps the host drained. */
  static DrainState read(DataDir dir, long now) {
    String text;
    try {
      text = dir.readNow(dir.resolve(FILE)).orElse("");
    } catch (IOException unreadable) {
      text = PLAIN_TEXT;
    }
    return text.isEmpty() ? new Working() : new Working().afterDrain(text.equals(SAFE_TEXT), now);
  }
}
