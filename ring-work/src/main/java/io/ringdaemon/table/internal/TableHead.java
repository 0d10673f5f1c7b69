package io.ringdaemon.table.internal;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.kv.SmallValue;
import io.ringdaemon.proto.SavedHead;
import io.ringdaemon.proto.StoredChange;
import io.ringdaemon.proto.StoredHead;
import io.ringdaemon.proto.StoredTerm;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Says which transactions a table in etcd or Consul has had. The store has it beside the entries,
 * and each node beside its copy of them.
 *
 * <p>The store's own revisions can't show a restore, because a restore may raise them. Heads do,
 * like the terms and indexes of Raft's log. If the store's head {@link #isBehind} that of a copy,
 * the store has gone back. If it is later but doesn't {@link #includes include} it, a leader has
 * gone on from a restored table without knowing that copy.
 *
 * <p>Immutable. <b>Bounds:</b> {@link #MAX_TERMS} and {@link #MAX_CHANGES}.
 */
public record TableHead(StoredHead record) implements SmallValue<TableHead> {
  /** Of a table that has never been written. */
  public static final TableHead NONE = new TableHead(StoredHead.getDefaultInstance());

  public static final Comparator<TableHead> ORDER =
      Comparator.comparingLong(TableHead::term).thenComparingLong(TableHead::sequence);

  public static final Codec<TableHead> CODEC = new HeadCodec();

  /** A copy from before these terms counts as included. */
  static final int MAX_TERMS = 32;

  /**
   * Earlier changes are in the <i>history</i>: copies of earlier heads, each of which leads to the
   * one before.
   */
  static final int MAX_CHANGES = 64;

  /**
   * The keys of the history are used in turn. A node that has missed more reads the whole table.
   */
  private static final int MAX_HISTORY = 128;

  /** The key of the head of the table at {@code table}. */
  public static Key<TableHead> key(String table) {
    return new Key<>(table + "/head", CODEC);
  }

  /** The key of each of its entries is this and the entry's ID. */
  public static String entryPrefix(String table) {
    return table + "/entries/";
  }

  /** What a file has in front of its table: a field that every release skips. */
  public byte[] forFile() {
    return isEmpty() ? new byte[0] : SavedHead.newBuilder().setHead(record).build().toByteArray();
  }

  /** The head in a table's file; {@link #NONE} if it has none. */
  public static TableHead inFile(byte[] file) {
    try {
      return new TableHead(
          DiscardUnknownFieldsParser.wrap(SavedHead.parser()).parseFrom(file).getHead());
    } catch (InvalidProtocolBufferException damaged) {
      throw new MalformedValueException("its head can't be read", damaged);
    }
  }

  /** The ID of the term that wrote it; 0 for {@link #NONE}. */
  public long term() {
    int count = record.getTermsCount();
    return count == 0 ? 0 : record.getTerms(count - 1).getId();
  }

  private long sequence() {
    return record.getSequence();
  }

  @Override
  public boolean isEmpty() {
    return record.getTermsCount() == 0;
  }

  /** Whether {@code other} is a later state of the same table. */
  public boolean isBehind(TableHead other) {
    return ORDER.compare(this, other) < 0 && (isEmpty() || isSameTable(other));
  }

  /** False if one of them was created again, or belongs to another cluster. */
  public boolean isSameTable(TableHead other) {
    return record.getFounded() == other.record.getFounded();
  }

  /** Whether all transactions of {@code other} have led to this. */
  public boolean includes(TableHead other) {
    if (other.isEmpty() || isEmpty() || !isSameTable(other)) {
      return other.isEmpty();
    }
    long last = sequence();
    for (int i = record.getTermsCount() - 1; i >= 0; i--) {
      StoredTerm term = record.getTerms(i);
      if (term.getId() <= other.term()) {
        return term.getId() == other.term() && other.sequence() <= last;
      }
      last = term.getFirst() - 1;
    }
    return true;
  }

  /** The IDs of the entries that it lists as changed since {@code earlier}. */
  public List<String> changedSince(TableHead earlier) {
    return record.getChangesList().stream()
        .filter(change -> change.getSequence() > earlier.sequence())
        .map(StoredChange::getId)
        .toList();
  }

  /** Whether no other entries have changed since {@code earlier}, which it includes. */
  public boolean listsAllSince(TableHead earlier) {
    return earlier.sequence() >= record.getChangesAfter();
  }

  /**
   * Where the history of {@code table} has the head before this one. All have one length, because
   * Consul reads by prefix.
   */
  public String historyKey(String table) {
    return String.format(
        Locale.ROOT, "%s/history/%03d", table, Math.floorMod(record.getArchived(), MAX_HISTORY));
  }

  /** Whether {@code earlier} is the head that belongs at the {@link #historyKey}. */
  public boolean follows(TableHead earlier) {
    return record.getArchived() == earlier.record.getArchived() + 1
        && includes(earlier)
        && listsAllSince(earlier);
  }

  /** Whether the table replaces a value, which must have a {@link Seal}. */
  public boolean isSealed() {
    return record.getSealed() > 0;
  }

  /** {@code second}: the Unix time of the move; 0 if it is undone. */
  public TableHead sealedAt(long second) {
    return new TableHead(record.toBuilder().setSealed(second).build());
  }

  /** Whether the entries with this {@link TableDigest} belong to this head. */
  public boolean describes(long digest) {
    return record.getDigest() == digest;
  }

  /**
   * The head after a transaction of {@code term}, which changes some entries. If it {@link
   * #follows} this one, the transaction must add this one to the history.
   */
  public TableHead afterChange(long term, Collection<String> ids, long digest) {
    StoredHead.Builder next = next(term, digest);
    record.getChangesList().stream()
        .filter(change -> !ids.contains(change.getId()))
        .forEach(next::addChanges);
    ids.forEach(id -> next.addChangesBuilder().setId(id).setSequence(next.getSequence()));
    while (next.getChangesCount() > MAX_CHANGES) {
      next.setChangesAfter(next.getChanges(0).getSequence()).removeChanges(0);
    }
    if (next.getChangesAfter() > record.getArchivedSequence()) {
      next.setArchived(record.getArchived() + 1).setArchivedSequence(sequence());
    }
    return new TableHead(next.build());
  }

  private StoredHead.Builder next(long term, long digest) {
    StoredHead.Builder next =
        record.toBuilder().clearChanges().setSequence(sequence() + 1).setDigest(digest);
    if (isEmpty()) {
      next.setFounded(term);
    }
    if (term != term()) {
      next.addTermsBuilder().setId(term).setFirst(next.getSequence());
    }
    return next.getTermsCount() > MAX_TERMS ? next.removeTerms(0) : next;
  }

  @Override
  public long hash() {
    return Hashes.fnv64(record.toByteArray());
  }

  @Override
  public Merged<TableHead> merge(TableHead other) {
    return ORDER.thenComparingLong(TableHead::hash).compare(this, other) < 0
        ? new Merged<>(other, Optional.of(other))
        : new Merged<>(this, Optional.empty());
  }

  /** None, or a store that loses the key would keep the last head as a removed entry. */
  @Override
  public List<String> content() {
    return List.of();
  }

  @Override
  public TableHead corrected(Instant now) {
    return this;
  }

  @Override
  public Purged<TableHead> withoutTombstones(Instant before, int limit) {
    return new Purged<>(this, 0, 0);
  }

  @Override
  public TableHead afterDeletion() {
    return NONE;
  }

  @Override
  public long memory() {
    return 10L * record.getSerializedSize();
  }

  private static final class HeadCodec implements Codec<TableHead> {
    @Override
    public String id() {
      return "tableHead";
    }

    @Override
    public TableHead empty() {
      return NONE;
    }

    @Override
    public byte[] encode(TableHead head) {
      return head.record.toByteArray();
    }

    @Override
    public TableHead decode(byte[] bytes) {
      return new TableHead(ProtobufLimit.parse(bytes, StoredHead.getDefaultInstance()));
    }
  }
}
