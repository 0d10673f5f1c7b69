package io.ringdaemon.pool;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Items in their order, each with its data. Immutable, so the versions of a pool share it.
 *
 * <p>A large pool stores its list in <i>pieces</i>, which are named by their hash. Where a piece
 * ends depends on the names alone, so a small change of the list makes few new pieces.
 */
final class ItemList {
  static final ItemList EMPTY = of(List.of(), List.of());

  private static final int ITEMS_PER_PIECE = 256; // on average
  private static final int MAX_PIECE_BYTES = 60 << 10;
  private static final int ID_BYTES = 16;

  private final List<String> names;
  private final Map<String, String> data; // of each name; may be empty
  private volatile @Nullable List<String> pieceIds;
  private volatile int bytes; // 0 until it is needed

  private ItemList(Map<String, String> data) {
    this.names = List.copyOf(data.keySet());
    this.data = data;
  }

  /** {@code data} has one text for each name, or none. Of equal names the first counts. */
  static ItemList of(List<String> names, List<String> data) {
    Map<String, String> items = new LinkedHashMap<>();
    add(names, data, items);
    return new ItemList(items);
  }

  private static void add(List<String> names, List<String> data, Map<String, String> into) {
    for (int i = 0; i < names.size(); i++) {
      into.putIfAbsent(names.get(i), data.isEmpty() ? "" : data.get(i).intern());
    }
  }

  /**
   * The piece with interned texts. A list reaches a daemon by upload, from voters and by gossip,
   * and the heap has no room for a copy of each.
   */
  static PoolRecord interned(PoolRecord piece) {
    return piece.getDataCount() == 0
        ? piece
        : piece.toBuilder()
            .clearNames()
            .clearData()
            .addAllNames(piece.getNamesList().stream().map(String::intern).toList())
            .addAllData(piece.getDataList().stream().map(String::intern).toList())
            .build();
  }

  /** Joins pieces. Empty if one of them is removed. */
  static Optional<ItemList> ofPieces(List<PoolRecord> pieces) {
    if (pieces.stream().anyMatch(PoolRecord::getRemoved)) {
      return Optional.empty();
    }
    Map<String, String> items = new LinkedHashMap<>();
    pieces.forEach(piece -> add(piece.getNamesList(), piece.getDataList(), items));
    return Optional.of(new ItemList(items));
  }

  List<String> names() {
    return names;
  }

  boolean contains(String name) {
    return data.containsKey(name);
  }

  /** Empty if the item has none, or isn't in this list. */
  String data(String name) {
    return data.getOrDefault(name, "");
  }

  boolean hasData() {
    return data.values().stream().anyMatch(text -> !text.isEmpty());
  }

  /** From names to data. */
  Map<String, String> asMap() {
    return Collections.unmodifiableMap(data);
  }

  /** The edit that sets this list. */
  PoolEdit asEdit() {
    return PoolEdit.newBuilder()
        .addAllItems(names())
        .addAllData(hasData() ? data.values() : List.of())
        .build();
  }

  ItemList edited(PoolEdit edit) {
    ItemList given = of(edit.getItemsList(), edit.getDataList());
    return new ItemList(Lists.edited(data, edit.getVerb(), given.data));
  }

  ItemList without(ItemList others) {
    Map<String, String> items = new LinkedHashMap<>(data);
    others.names.forEach(items::remove);
    return new ItemList(items);
  }

  /** Of names and data. */
  int bytes() {
    if (bytes == 0) {
      bytes = names.stream().mapToInt(this::bytes).sum();
    }
    return bytes;
  }

  private int bytes(String name) {
    return PoolLimits.bytes(name) + PoolLimits.bytes(data(name));
  }

  /** Each has only items and data. */
  List<PoolEdit> pieces() {
    List<PoolEdit> pieces = new ArrayList<>();
    int from = 0;
    int size = 0;
    for (int i = 0; i < names.size(); i++) {
      size += bytes(names.get(i)) + 8;
      if (i == names.size() - 1
          || size > MAX_PIECE_BYTES
          || Hashes.scattered(names.get(i)) % ITEMS_PER_PIECE == 0) {
        List<String> part = names.subList(from, i + 1);
        List<String> texts = part.stream().map(this::data).toList();
        pieces.add(
            PoolEdit.newBuilder()
                .addAllItems(part)
                .addAllData(texts.stream().allMatch(String::isEmpty) ? List.of() : texts)
                .build());
        from = i + 1;
        size = 0;
      }
    }
    return pieces;
  }

  List<String> pieceIds() {
    List<String> ids = pieceIds;
    if (ids == null) {
      ids = pieces().stream().map(ItemList::idOf).toList();
      pieceIds = ids;
    }
    return ids;
  }

  static String idOf(PoolEdit piece) {
    return HexFormat.of().formatHex(Lists.sha256().digest(piece.toByteArray()), 0, ID_BYTES);
  }
}
