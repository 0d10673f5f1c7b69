package io.ringdaemon.daemon.process;

import java.util.Optional;

/**
 * What {@code /proc} shows of a process. Its number and its start together identify it.
 *
 * @param name only the process itself can change it
 * @param started in clock ticks since the host started
 */
public record ProcessMark(String name, boolean frozen, String started) {
  /** Among the fields that follow the name. */
  private static final int STARTED = 20;

  /** Empty if this process sees no such process. */
  public static Optional<ProcessMark> of(long pid) {
    String text = LivingProcess.text(Long.toString(pid), "/stat");
    int nameEnd = text.lastIndexOf(')');
    String[] fields = text.substring(nameEnd + 1).split(" ", STARTED + 2);
    return nameEnd < 0 || fields.length <= STARTED
        ? Optional.empty()
        : Optional.of(
            new ProcessMark(
                text.substring(text.indexOf('(') + 1, nameEnd),
                fields[1].equalsIgnoreCase("T"),
                fields[STARTED]));
  }
}
