package io.ringdaemon.pool;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Command;
import io.ringdaemon.command.CommandCodec;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.pool.internal.PoolTickets;
import io.ringdaemon.proto.ChangeRequest;
import io.ringdaemon.proto.ChangeResult;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.internal.TableAges;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Converts pools and requests about them to protobuf and back (docs/dev/formats.md, "Pools"). */
public final class PoolCodec implements Codec<PoolTable> {
  public static final PoolCodec INSTANCE = new PoolCodec();

  /** Leaves room for fields of later releases. */
  static final int MAX_BYTES = 512 << 10;

  /** Of one list. Only names that were chosen for their hashes make that many. */
  static final int MAX_PIECES = 1_000;

  /** A request on its way to the leader. */
  record LeaderRequest(PoolRequest request) implements Command {
    @Override
    public boolean isRepeatable() {
      return PoolEdits.isRepeatable(request);
    }

    @Override
    public String lane() {
      return PoolTickets.of(request).lane().name();
    }

    @Override
    public boolean isEnd() {
      return PoolTickets.of(request).isEnd();
    }

    @Override
    public boolean needsLeader() {
      return true;
    }

    @Override
    public int memory() {
      return PoolCodec.memory(request.getSerializedSize());
    }
  }

  private PoolCodec() {}

  /** About what a message with many short texts takes as objects. */
  static int memory(int serializedSize) {
    return 10 * serializedSize;
  }

  @Override
  public String id() {
    return "poolTable";
  }

  @Override
  public Quota quota() {
    return Quota.TABLES;
  }

  /** Pieces and elections that return need no tombstone, because the leader removes unused ones. */
  @Override
  public Duration minTombstoneAge(String key) {
    return key.endsWith("/pools") || key.endsWith("/large-pools")
        ? TableAges.TOMBSTONES
        : Duration.ZERO;
  }

  @Override
  public PoolTable empty() {
    return PoolTable.EMPTY;
  }

  @Override
  public byte[] encode(PoolTable table) {
    return encodeCopy(new TableDisk.Copy<>(table, true));
  }

  /** The form on disk. */
  public static byte[] encodeCopy(TableDisk.Copy<PoolTable> copy) {
    return PoolList.newBuilder()
        .addAllPools(copy.table().entries().stream().map(entry -> entry.pool().record()).toList())
        .setBlank(!copy.complete())
        .build()
        .toByteArray();
  }

  @Override
  public PoolTable decode(byte[] bytes) {
    return decodeCopy(bytes).table();
  }

  public static TableDisk.Copy<PoolTable> decodeCopy(byte[] bytes) {
    PoolList list = ProtobufLimit.parse(bytes, PoolList.getDefaultInstance());
    return new TableDisk.Copy<>(
        PoolTable.of(list.getPoolsList().stream().map(PoolCodec::checked).toList()),
        !list.getBlank());
  }

  private static Pool checked(PoolRecord record) {
    long items = (long) record.getCount() + record.getNamesCount();
    check(
        PoolLimits.isPoolName(record.getName())
            && record.getSerializedSize() <= MAX_BYTES
            && LongStream.of(record.getTerm(), record.getIndex(), record.getTimestamp())
                .allMatch(DateLimit::isTime)
            && record.getCount() >= 0
            && record.getListed() >= 0
            && record.getListed() <= items
            && record.getHoldersCount() == items
            && record.getEpochsCount() == items
            && record.getHoldersList().stream()
                .allMatch(it -> it >= 0 && it <= record.getWorkersCount())
            && hasValidHistories(record)
            && isValid(record.getNamesList(), record.getDataList().asByteStringList())
            && record.getWorkersList().stream().allMatch(PoolCodec::isValid));
    Pool pool = new Pool(record);
    check(
        (record.getNamesCount() == 0
                || Stream.concat(
                            Pool.numbers(record.getCount()).stream(),
                            record.getNamesList().stream())
                        .distinct()
                        .count()
                    == items)
            && pool.workers().stream().map(PoolWorker::getId).distinct().count()
                == pool.workers().size());
    return pool;
  }

  private static boolean hasValidHistories(PoolRecord record) {
    int count = record.getRestartsCount();
    return count <= record.getListed()
        && Stream.of(
                record.getRestartsList(),
                record.getStreaksList(),
                record.getSuspicionsList(),
                record.getLastedList(),
                record.getPausesList(),
                record.getFailedOnList())
            .allMatch(values -> values.size() == count && values.stream().allMatch(it -> it >= 0))
        && record.getFailedOnList().stream().allMatch(it -> it <= record.getWorkersCount());
  }

  static boolean isValid(List<String> items, List<ByteString> data) {
    return items.stream().allMatch(PoolLimits::isItem)
        && (data.isEmpty() || data.size() == items.size())
        && data.stream()
            .allMatch(it ->
                it.size() <= PoolLimits.MAX_DATA_BYTES
                    && PoolLimits.fitsEnvironment(it.toStringUtf8()));
  }

  private static boolean isValid(PoolWorker worker) {
    return PoolLimits.isWorkerId(worker.getId())
        && PoolLimits.isIncarnation(worker.getIncarnation())
        && LongStream.of(
                worker.getLease(), worker.getStopTime(), worker.getPause(), worker.getMax())
            .allMatch(DateLimit::isTime);
  }

  private static boolean isValid(PoolRequest request) {
    return PoolLimits.isPoolName(request.getPool())
        && request.getSerializedSize() <= MAX_BYTES
        && switch (request.getKindCase()) {
          case RENEWAL -> isValid(request.getRenewal().getWorker());
          case LEAVE -> isValid(request.getLeave());
          case EVICT -> isValid(request.getEvict());
          case EDIT ->
              request.getEdit().getVerb() != PoolEdit.Verb.UNRECOGNIZED
                  && request.getEdit().getPiecesCount() <= MAX_PIECES
                  && isValid(
                      request.getEdit().getItemsList(),
                      request.getEdit().getDataList().asByteStringList());
          case PIECE ->
              isValid(
                  request.getPiece().getItemsList(),
                  request.getPiece().getDataList().asByteStringList());
          case PROMOTE -> PoolLimits.isWorkerId(request.getPromote());
          case REMOVE, RESIGN, OUTDATED, CONFIGURE -> true;
          case KIND_NOT_SET -> false;
        };
  }

  private static void check(boolean valid) {
    if (!valid) {
      throw new MalformedValueException("a pool with an invalid name, size, time or position");
    }
  }

  static final class Commands extends CommandCodec<LeaderRequest, PoolResult> {
    @Override
    protected void encode(LeaderRequest command, ChangeRequest.Builder into) {
      into.setPool(command.request());
    }

    @Override
    protected LeaderRequest command(ChangeRequest from) {
      PoolRequest request = from.getPool();
      check(isValid(request));
      return new LeaderRequest(request);
    }

    @Override
    protected void encode(PoolResult result, ChangeResult.Builder into) {
      into.setPool(result);
    }

    @Override
    protected PoolResult effect(ChangeResult from) {
      if (from.getPool().hasPool() && !from.getPool().getLarge()) { // it is merged
        checked(from.getPool().getPool());
      }
      return from.getPool();
    }
  }
}
