package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.proto.EditStamp;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Notices when a merge undoes an operator's edit, in a ring without voters.
 *
 * <p>An entry has one version for its edits and its grants, so a leader that has missed an edit
 * replaces it with its next grant. A node that had the edit sees that in the {@link EditStamps}. It
 * asks the leader to make the edit again, which that does only if nobody has edited since. If it
 * doesn't, the node keeps the edit for the operator.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> two versions of each entry, and one
 * request at a time.
 *
 * @param <E> a version of an entry
 */
public final class UndoneEdits<E> {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** Of each edit. They outlast the election after a partition or a start. */
  private static final int MAX_ATTEMPTS = 20;

  private static final int MAX_NAMES = 10;

  private enum Redo {
    DONE,
    REFUSED,
    UNDECIDED
  }

  /** What differs between pools and jobs. */
  public interface Kind<E> {
    /** Such as "pool cameras". */
    String title(E version);

    List<EditStamp> stamps(E version);

    /** Whether nothing of the {@code edited} version is missing in the {@code current} one. */
    boolean isInEffect(E edited, E current);

    /** Whether the {@code current} version may have an edit from a release without stamps. */
    boolean mayHaveUnstampedEdit(E edited, E current);

    /** Asks the leader to make the edit again, and says whether it has. Never fails. */
    CompletionStage<Boolean> redo(E edited);

    /** What an operator needs to make the edit again. */
    String describe(E edited);
  }

  private final class Undone {
    private final E edited;
    private E current;
    private int attempts;

    private Undone(E edited, E current) {
      this.edited = edited;
      this.current = current;
    }
  }

  private final Loop loop;
  private final BiConsumer<String, String> report;
  private final Kind<E> kind;

  /** By ID: the last seen version of each entry that has stamps. */
  private final Map<String, E> seen = new HashMap<>();

  private final Map<String, Undone> pending = new TreeMap<>();
  private boolean redoing; // a round over the pending edits is due or under way
  private boolean stopped;

  /** {@code report}: see {@code SharedTable.reportUndoneEdits}. */
  public UndoneEdits(Loop loop, BiConsumer<String, String> report, Kind<E> kind) {
    this.loop = loop;
    this.report = report;
    this.kind = kind;
  }

  /**
   * Compares the entries of a table with those seen before. The first call is for the table on the
   * disk, because gossip may have brought later versions before that was restored.
   *
   * @param version empty for an entry whose content this node doesn't know yet
   */
  public <T extends EntryMap.Entry<T>, V extends EntryMap<T, V>> void see(
      V last, V table, Function<T, Optional<E>> version) {
    Difference<V> difference = last.differenceTo(table);
    difference.dropped().forEach(seen::remove);
    List<E> superseded = new ArrayList<>();
    int before = pending.size();
    for (T entry : difference.entries().entries()) {
      version.apply(entry).ifPresent(current -> compare(entry.id(), current, superseded));
    }
    if (pending.size() > before || !superseded.isEmpty()) {
      write(superseded);
      redoSoon();
    }
  }

  /** Only one edit of an entry is made again at a time. Others are added to {@code superseded}. */
  private void compare(String id, E current, List<E> superseded) {
    E last = kind.stamps(current).isEmpty() ? seen.remove(id) : seen.put(id, current);
    Undone earlier = pending.get(id);
    if (earlier != null) {
      earlier.current = current;
    }
    if (last == null || !undoes(current, last)) {
      return;
    }
    if (earlier == null) {
      LOG.log(
          System.Logger.Level.INFO, "Another leader has missed an edit of {0}", kind.title(last));
      pending.put(id, new Undone(last, current));
    } else {
      superseded.add(last);
    }
  }

  private boolean undoes(E current, E last) {
    return !EditStamps.include(kind.stamps(current), kind.stamps(last))
        && !kind.isInEffect(last, current);
  }

  private void redoSoon() {
    if (!redoing && !pending.isEmpty()) {
      redoing = true;
      loop.after(RETRY, () -> redoNext(List.copyOf(pending.values()).iterator(), new HashMap<>()));
    }
  }

  /** {@code decided}: the edits of this round that need no further attempt. */
  private void redoNext(Iterator<Undone> round, Map<Undone, Redo> decided) {
    if (stopped) {
      return;
    }
    if (!round.hasNext()) {
      endRound(decided);
      return;
    }
    Undone next = round.next();
    var _ =
        attempt(next)
            .thenAcceptAsync(
                answer -> {
                  if (answer != Redo.UNDECIDED) {
                    decided.put(next, answer);
                  }
                  redoNext(round, decided);
                },
                loop);
  }

  private CompletionStage<Redo> attempt(Undone undone) {
    if (kind.isInEffect(undone.edited, undone.current)) {
      return CompletableFuture.completedFuture(Redo.DONE);
    }
    if (++undone.attempts > MAX_ATTEMPTS
        || kind.mayHaveUnstampedEdit(undone.edited, undone.current)
        || !EditStamps.include(kind.stamps(undone.edited), kind.stamps(undone.current))) {
      return CompletableFuture.completedFuture(Redo.REFUSED);
    }
    // The leader also refuses if another node has had the same edit made again. The next attempt
    // sees which it was.
    return kind.redo(undone.edited).thenApply(done -> done ? Redo.DONE : Redo.UNDECIDED);
  }

  private void endRound(Map<Undone, Redo> decided) {
    List<E> refused =
        pending.values().stream()
            .filter(it -> decided.get(it) == Redo.REFUSED)
            .map(it -> it.edited)
            .toList();
    if (pending.values().removeIf(decided::containsKey)) {
      write(refused);
    }
    redoing = false;
    redoSoon();
  }

  private void write(List<E> lost) {
    report.accept(
        lost.isEmpty() ? "" : text(lost),
        pending.isEmpty() ? "" : text(pending.values().stream().map(it -> it.edited).toList()));
  }

  private String text(List<E> edits) {
    StringBuilder text =
        new StringBuilder(
            String.join(", ", edits.stream().limit(MAX_NAMES).map(kind::title).toList()));
    if (edits.size() > MAX_NAMES) {
      text.append(" and ").append(edits.size() - MAX_NAMES).append(" more");
    }
    for (E edit : edits) {
      Instant made = Instant.ofEpochMilli(EditStamps.latest(kind.stamps(edit)));
      text.append("\n\n# %s, as of %s\n%s".formatted(kind.title(edit), made, kind.describe(edit)));
    }
    return text.append('\n').toString();
  }

  public void stop() {
    stopped = true;
  }
}
