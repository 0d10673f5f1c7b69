package io.ringdaemon.daemon.work;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Passes a command's output on with a text before each line. It writes only whole lines, so that
 * those of several commands don't mix. A carriage return ends a line too, because progress reports
 * have no other end. <b>Threading:</b> one thread. <b>Bounds:</b> longer lines than 64 KiB are
 * split.
 */
final class PrefixedLines extends OutputStream {
  static final int MAX_LINE = 64 << 10;

  private final byte[] prefix;
  private final PrintStream target;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private boolean afterReturn;

  PrefixedLines(String prefix, PrintStream target) {
    this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
    this.target = target;
  }

  @Override
  public void write(int next) {
    write(new byte[] {(byte) next}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    var whole = new ByteArrayOutputStream();
    for (int i = offset; i < offset + length; i++) {
      byte next = bytes[i];
      if (next != '\n' && next != '\r') {
        if (line.size() == MAX_LINE) {
          endLine(whole);
        }
        line.write(next);
      } else if (line.size() > 0 || (next == '\n' && !afterReturn)) {
        endLine(whole);
      }
      afterReturn = next == '\r';
    }
    target.write(whole.toByteArray(), 0, whole.size());
    target.flush();
  }

  private void endLine(ByteArrayOutputStream whole) {
    whole.writeBytes(prefix);
    whole.writeBytes(line.toByteArray());
    whole.write('\n');
    line.reset();
  }

  /** Ends an unfinished line. The target stays open. */
  @Override
  public void close() {
    if (line.size() > 0) {
      write('\n');
    }
  }
}
