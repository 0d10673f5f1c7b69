package io.ringdaemon.lock;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.LockKey;
import io.ringdaemon.proto.LockRemoval;
import io.ringdaemon.proto.LockSession;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Converts sessions and keys to protobuf and back (docs/dev/formats.md, "Locks"). */
public final class LockTableCodec implements Codec<LockTable> {
  public static final LockTableCodec INSTANCE = new LockTableCodec();

  /**
   * The maximum length of a key's name. Its id is 2 characters longer, and ids are limited to
   * 1,024.
   */
  public static final int MAX_KEY = 1_022;

  private static final int MAX_STORED_TOMBSTONES = 1_000;
  private static final long MAX_NUMBER = 1L << 53;

  private LockTableCodec() {}

  @Override
  public String id() {
    return "lockTable";
  }

  /** The leader limits their memory. A node that lacked a key would answer that there is none. */
  @Override
  public int maxEntries() {
    return Integer.MAX_VALUE;
  }

  @Override
  public LockTable empty() {
    return LockTable.EMPTY;
  }

  @Override
  public byte[] encode(LockTable table) {
    return toProto(table).toByteArray();
  }

  /** Includes only the latest tombstones, for clients that wait for a removal. */
  @Override
  public LockTable stored(LockTable table) {
    return table.withoutTombstones(Instant.EPOCH, MAX_STORED_TOMBSTONES).value();
  }

  static io.ringdaemon.proto.LockTable toProto(LockTable table) {
    io.ringdaemon.proto.LockTable.Builder proto = io.ringdaemon.proto.LockTable.newBuilder();
    table.entries().forEach(entry -> proto.addEntries(toProto(entry)));
    return proto.build();
  }

  static io.ringdaemon.proto.LockEntry toProto(LockEntry entry) {
    io.ringdaemon.proto.LockEntry.Builder proto =
        io.ringdaemon.proto.LockEntry.newBuilder().setId(entry.id()).setIndex(entry.index());
    switch (entry.content()) {
      case Session session -> proto.setSession(toProto(session));
      case LockedKey key ->
          proto.setKey(
              LockKey.newBuilder()
                  .setValue(key.value())
                  .setFlags(key.flags())
                  .setSession(key.session())
                  .setLockIndex(key.lockIndex())
                  .setCreateIndex(key.createIndex())
                  .setDelayedUntil(key.delayedUntil()));
      case LockEntry.Removed removed ->
          proto.setRemoval(LockRemoval.newBuilder().setDelayedUntil(removed.delayedUntil()));
    }
    return proto.build();
  }

  private static LockSession toProto(Session session) {
    return LockSession.newBuilder()
        .setName(session.name())
        .setNode(session.node())
        .setLockDelay(session.lockDelay().toNanos())
        .setDeletes(session.deletes())
        .setTtl(session.ttl().toMillis())
        .setTied(session.tied())
        .setCreateIndex(session.createIndex())
        .setRenewed(session.renewed())
        .build();
  }

  @Override
  public LockTable decode(byte[] bytes) {
    return fromProto(
        ProtobufLimit.parse(bytes, io.ringdaemon.proto.LockTable.getDefaultInstance()));
  }

  static LockTable fromProto(io.ringdaemon.proto.LockTable proto) {
    List<LockEntry> entries = new ArrayList<>();
    proto.getEntriesList().forEach(entry -> entries.add(fromProto(entry)));
    return LockTable.of(entries);
  }

  static LockEntry fromProto(io.ringdaemon.proto.LockEntry proto) {
    String id = proto.getId();
    boolean key = id.startsWith(LockEntry.key(""));
    if ((!key && !id.startsWith(LockEntry.session(""))) || id.length() > MAX_KEY + 2) {
      throw new MalformedValueException("neither a key nor a session");
    }
    LockEntry.Content content =
        switch (proto.getContentCase()) {
          case SESSION -> fromProto(proto.getSession());
          case KEY -> fromProto(proto.getKey());
          case REMOVAL -> new LockEntry.Removed(number(proto.getRemoval().getDelayedUntil()));
          case CONTENT_NOT_SET -> throw new MalformedValueException("an entry without content");
        };
    if (!(content instanceof LockEntry.Removed) && key != (content instanceof LockedKey)) {
      throw new MalformedValueException("a key that is a session, or the other way round");
    }
    return new LockEntry(id, number(proto.getIndex()), content);
  }

  private static Session fromProto(LockSession proto) {
    return new Session(
        proto.getName(),
        proto.getNode(),
        Duration.ofNanos(Math.max(0, proto.getLockDelay())),
        proto.getDeletes(),
        Duration.ofMillis(Math.min(number(proto.getTtl()), Duration.ofDays(1).toMillis())),
        proto.getTied(),
        number(proto.getCreateIndex()),
        number(proto.getRenewed()));
  }

  private static LockedKey fromProto(LockKey proto) {
    ByteString value = proto.getValue();
    return new LockedKey(
        value,
        proto.getFlags(),
        proto.getSession(),
        number(proto.getLockIndex()),
        number(proto.getCreateIndex()),
        number(proto.getDelayedUntil()));
  }

  private static long number(long number) {
    if (number < 0 || number > MAX_NUMBER) {
      throw new MalformedValueException("a number beyond 2^53");
    }
    return number;
  }

  /** One line per entry. */
  @Override
  public String text(LockTable table) {
    return table.entries().stream().map(entry -> entry + "\n").collect(Collectors.joining());
  }
}
