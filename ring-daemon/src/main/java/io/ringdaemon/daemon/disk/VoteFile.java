package io.ringdaemon.daemon.disk;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.vote.Stamp;
import io.ringdaemon.vote.VoteStore;
import io.ringdaemon.vote.VoterList;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A node's last grant and its list of voters, as one line of words (docs/dev/formats.md, "Votes").
 * A grant that is longer than the standard one comes first.
 *
 * @param marksKept whether to save that the voters stay until the configuration says {@code voters:
 *     []}. In a file without that mark, a list that was removed from the configuration is off
 */
public record VoteFile(DataDir dir, String name, boolean marksKept) implements VoteStore {
  private static final String KEPT = " kept";
  private static final String CHECKSUM = " crc32c=";

  /** The last group has the words that follow the known ones. */
  private static final Pattern LINE =
      Pattern.compile(
          "(?:grant=(\\d{1,5})ms )?epoch=(\\d{1,18}) holder=(\\S*)@(\\d{1,18}) voters=([^\\s=]+)"
              + "(?: stamp=(\\d{1,18})\\.(\\d{1,18}) configured=([^\\s=]*))?(.*)");

  /** Without the directory's lock, an earlier process may still be voting. */
  @Override
  public CompletionStage<Optional<Saved>> load() {
    return dir.trouble().isEmpty()
        ? dir.read(dir.resolve(name)).thenApply(this::parse)
        : CompletableFuture.failedFuture(new IOException(dir.trouble()));
  }

  /** Whether the file was saved with {@link #marksKept}. */
  public CompletionStage<Boolean> isKept() {
    return dir.read(dir.resolve(name)).thenApply(text -> text.orElse("").contains(KEPT + CHECKSUM));
  }

  static boolean isOfOlderRelease(String text) {
    Matcher line = LINE.matcher(text.strip());
    return DataDir.isLines(text) && line.matches() && line.group(9).isEmpty();
  }

  static String withChecksum(String line) {
    return line + CHECKSUM + DataDir.checksum(line) + "\n";
  }

  private static boolean isWhole(String text) {
    int end = text.lastIndexOf(CHECKSUM);
    return end < 0 ? isOfOlderRelease(text) : text.equals(withChecksum(text.substring(0, end)));
  }

  private Optional<Saved> parse(Optional<String> text) {
    Path file = dir.resolve(name);
    Matcher line = LINE.matcher(text.orElse("").strip());
    if (text.isPresent() && !(line.matches() && isWhole(text.get()))) {
      dir.kept().report(KeptFiles.Kind.DAMAGED, file, "this node doesn't vote until it is removed");
      throw new IllegalArgumentException(file + " is damaged; remove it");
    }
    dir.kept().withdraw(file);
    return text.map(any -> saved(line));
  }

  private static Saved saved(Matcher line) {
    VoterList voters = list(line.group(5));
    boolean stamped = line.group(6) != null;
    return new Saved(
        Long.parseLong(line.group(2)),
        new NodeLife(line.group(3), Long.parseLong(line.group(4))),
        voters,
        line.group(1) == null ? STANDARD_GRANT : Duration.ofMillis(Long.parseLong(line.group(1))),
        stamped
            ? new Stamp(Long.parseLong(line.group(6)), Long.parseLong(line.group(7)))
            : Stamp.CONFIGURED,
        stamped ? list(line.group(8)) : voters);
  }

  private static VoterList list(String text) {
    return text.isEmpty() ? VoterList.EMPTY : new VoterList(List.of(text.split(",", -1)));
  }

  @Override
  public CompletionStage<Void> save(Saved saved) {
    return dir.write(dir.resolve(name), () -> line(saved));
  }

  private String line(Saved saved) {
    StringBuilder line = new StringBuilder();
    if (!saved.grant().equals(STANDARD_GRANT)) {
      line.append("grant=").append(saved.grant().toMillis()).append("ms ");
    }
    line.append("epoch=").append(saved.epoch()).append(" holder=").append(saved.holder());
    line.append(" voters=").append(String.join(",", saved.voters().addresses()));
    if (!saved.stamp().equals(Stamp.CONFIGURED) || !saved.configured().equals(saved.voters())) {
      line.append(" stamp=").append(saved.stamp());
      line.append(" configured=").append(String.join(",", saved.configured().addresses()));
    }
    return withChecksum(line + (marksKept ? KEPT : ""));
  }
}
