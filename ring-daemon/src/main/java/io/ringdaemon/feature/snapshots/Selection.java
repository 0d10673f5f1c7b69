package io.ringdaemon.feature.snapshots;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.proto.SnapshotContent;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.text.Printable;
import java.util.List;
import java.util.regex.Pattern;

/** A value of {@code restore --only}: a pool, a job, or the keys with a prefix. */
record Selection(String table, String name) {
  private static final Pattern FORM = Pattern.compile("(pools|jobs)/.+|keys/.*", Pattern.DOTALL);

  static Selection parse(String text) {
    if (!FORM.matcher(text).matches()) {
      throw new CommandFailure(
          ExitCode.USAGE,
          Printable.text(
              "Invalid --only \"%s\". Use pools/NAME, jobs/NAME or keys/PREFIX.".formatted(text)));
    }
    String[] parts = text.split("/", 2);
    return new Selection(parts[0], parts[1]);
  }

  /**
   * The snapshot with only the selected entries. Fails if it lacks one. {@code now} is in Unix
   * milliseconds.
   */
  static SnapshotContent filter(SnapshotContent content, List<Selection> selected, long now) {
    List<String> missing =
        selected.stream()
            .filter(it -> !it.isIn(content))
            .map(it -> it.table + "/" + it.name)
            .toList();
    if (!missing.isEmpty()) {
      throw new CommandFailure(
          ExitCode.NO,
          Printable.text(
              "The snapshot doesn't have %s. Nothing was changed. \"ring-daemon snapshot inspect\" lists what it has."
                  .formatted(String.join(", ", missing))));
    }
    SnapshotContent.Builder kept = content.toBuilder().clearTables();
    for (SnapshotPart part : content.getTablesList()) {
      List<SnapshotEntry> entries =
          part.getEntriesList().stream()
              .filter(entry -> selected.stream().anyMatch(it -> it.includes(part, entry)))
              .toList();
      // The leader would give all pools a version above the highest. The clock does that for the
      // restored ones.
      boolean clockSuffices = part.getTable().equals("pools") && part.getHighest() < now;
      if (!entries.isEmpty()) {
        kept.addTables(
            part.toBuilder()
                .clearEntries()
                .addAllEntries(entries)
                .setHighest(clockSuffices ? 0 : part.getHighest()));
      }
    }
    return kept.build();
  }

  private boolean isIn(SnapshotContent content) {
    return content.getTablesList().stream()
        .anyMatch(part -> part.getEntriesList().stream().anyMatch(entry -> includes(part, entry)));
  }

  private boolean includes(SnapshotPart part, SnapshotEntry entry) {
    return part.getTable().equals(table)
        && (table.equals("keys") ? entry.getName().startsWith(name) : entry.getName().equals(name));
  }
}
