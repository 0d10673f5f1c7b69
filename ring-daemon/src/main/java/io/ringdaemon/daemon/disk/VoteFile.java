package io.ringdaemon.daemon.disk;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.vote.VoteStore;
import io.ringdaemon.vote.VoterList;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A voter's last grant, as one line of words (docs/dev/formats.md, "Votes"). A longer grant than
 * the standard one comes first, so that an older daemon refuses the file: it would end that grant
 * early.
 */
public record VoteFile(DataDir dir, String name) implements VoteStore {
  private static final Pattern LINE =
      Pattern.compile(
          "(?:grant=(\\d{1,5})ms )?epoch=(\\d{1,18}) holder=(\\S*)@(\\d{1,18}) voters=(\\S+).*");

  /** Without the directory's lock, an earlier process may still be voting. */
  @Override
  public CompletionStage<Optional<Saved>> load() {
    return dir.trouble().isEmpty()
        ? dir.read(dir.resolve(name)).thenApply(text -> text.map(this::parse))
        : CompletableFuture.failedFuture(new IOException(dir.trouble()));
  }

  private Saved parse(String text) {
    Matcher line = LINE.matcher(text.strip());
    if (!line.matches()) {
      throw new IllegalArgumentException(dir.resolve(name) + " is damaged; remove it");
    }
    return new Saved(
        Long.parseLong(line.group(2)),
        new NodeLife(line.group(3), Long.parseLong(line.group(4))),
        new VoterList(List.of(line.group(5).split(",", -1))),
        line.group(1) == null ? STANDARD_GRANT : Duration.ofMillis(Long.parseLong(line.group(1))));
  }

  @Override
  public CompletionStage<Void> save(Saved saved) {
    return dir.write(
        dir.resolve(name),
        () ->
            (saved.grant().equals(STANDARD_GRANT)
                    ? ""
                    : "grant=" + saved.grant().toMillis() + "ms ")
                + "epoch="
                + saved.epoch()
                + " holder="
                + saved.holder()
                + " voters="
                + String.join(",", saved.voters().addresses())
                + "\n");
  }
}
