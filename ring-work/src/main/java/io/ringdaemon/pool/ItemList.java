package io.ringdaemon.pool;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.internal.ItemColumns;
import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolSettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Items in their order, each with its data. Immutable, so the versions of a pool share it.
 *
 * <p>A large pool stores its list in <i>pieces</i>, which are named by their hash. Where a piece
 * ends depends on the names alone, so a small change of the list makes few new pieces.
 *
 * <p>Data is kept in UTF-8, and shared with the pieces. As a string, one character beyond Latin-1
 * would double its memory. Protobuf keeps a text in the form in which it was read last, so the data
 * of a stored piece must only be read as bytes.
 */
final class ItemList {
  static final ItemList EMPTY = of(List.of());

  private static final int ITEMS_PER_PIECE = 256; // on average
  private static final int MAX_PIECE_BYTES = 60 << 10;
  private static final int ID_BYTES = 16;

  private final List<String> names;
  private final Map<String, ByteString> data; // of each name; may be empty
  private volatile @Nullable List<String> pieceIds;
  private volatile int bytes; // 0 until it is needed
  private volatile String tag = ""; // empty until it is needed
  private volatile @Nullable Trial trial;
  private volatile @Nullable Comparison comparison;
  private volatile @Nullable ItemColumns columns; // those that were last asked for

  private record Trial(PoolEdit edit, ItemList result) {}

  private record Comparison(String olderTag, Set<String> ignored, Set<String> changed) {}

  private ItemList(Map<String, ByteString> data) {
    this.names = List.copyOf(data.keySet());
    this.data = data;
  }

  /** Items without data. */
  static ItemList of(List<String> names) {
    Map<String, ByteString> items = new LinkedHashMap<>();
    add(names, List.of(), items);
    return new ItemList(items);
  }

  static ItemList of(PoolEdit edit) {
    Map<String, ByteString> items = new LinkedHashMap<>();
    add(edit.getItemsList(), edit.getDataList().asByteStringList(), items);
    return new ItemList(items);
  }

  /** {@code data} has one text for each name, or none. Of equal names the first counts. */
  private static void add(List<String> names, List<ByteString> data, Map<String, ByteString> into) {
    for (int i = 0; i < names.size(); i++) {
      into.putIfAbsent(names.get(i), data.isEmpty() ? ByteString.EMPTY : data.get(i));
    }
  }

  /** Joins pieces. Empty if one of them is removed. */
  static Optional<ItemList> ofPieces(List<PoolRecord> pieces) {
    if (pieces.stream().anyMatch(PoolRecord::getRemoved)) {
      return Optional.empty();
    }
    Map<String, ByteString> items = new LinkedHashMap<>();
    pieces.forEach(
        piece -> add(piece.getNamesList(), piece.getDataList().asByteStringList(), items));
    ItemList list = new ItemList(items);
    list.pieceIds = pieces.stream().map(PoolRecord::getName).toList();
    return Optional.of(list);
  }

  List<String> names() {
    return names;
  }

  boolean contains(String name) {
    return data.containsKey(name);
  }

  /** Empty if the item has none, or isn't in this list. */
  String data(String name) {
    return utf8(name).toStringUtf8();
  }

  ByteString utf8(String name) {
    return data.getOrDefault(name, ByteString.EMPTY);
  }

  /** Whether the data of one of its pieces takes memory a second time here. */
  @SuppressWarnings("ReferenceEquality")
  boolean duplicates(PoolRecord piece) {
    return piece.getDataCount() > 0 && utf8(piece.getNames(0)) != piece.getDataBytes(0);
  }

  ItemColumns columns(PoolSettings settings) {
    ItemColumns known = columns;
    if (known == null || !known.isFor(settings)) {
      known = new ItemColumns(data, settings);
      columns = known;
    }
    return known;
  }

  boolean hasData() {
    return data.values().stream().anyMatch(text -> !text.isEmpty());
  }

  /** From names to data. */
  Map<String, ByteString> asMap() {
    return Collections.unmodifiableMap(data);
  }

  /** The edit that sets this list. */
  PoolEdit asEdit() {
    return editOf(names);
  }

  private PoolEdit editOf(List<String> items) {
    PoolEdit.Builder edit = PoolEdit.newBuilder().addAllItems(items);
    if (!items.stream().map(this::utf8).allMatch(ByteString::isEmpty)) {
      items.forEach(item -> edit.addDataBytes(utf8(item)));
    }
    return edit.build();
  }

  /** See {@link Lists#tag}. */
  String tag() {
    if (tag.isEmpty()) {
      tag = Lists.tag(data);
    }
    return tag;
  }

  /**
   * The leader tries each edit before it makes it. The second call gets the list of the first,
   * because comparing and hashing a long one holds up the loop.
   */
  @SuppressWarnings("ReferenceEquality")
  ItemList edited(PoolEdit edit) {
    Trial last = trial;
    if (last != null && last.edit == edit) {
      trial = null;
      return last.result;
    }
    ItemList result = new ItemList(Lists.edited(data, edit.getVerb(), of(edit).data));
    trial = new Trial(edit, result);
    return result;
  }

  /**
   * The items whose data differs in more than the {@code ignored} columns. As with {@link #edited},
   * the second call gets the result of the first.
   */
  Set<String> changedSince(ItemList older, Set<String> ignored) {
    Comparison last = comparison;
    comparison = null;
    if (last != null && last.ignored.equals(ignored) && last.olderTag.equals(older.tag())) {
      return last.changed;
    }
    Set<String> changed =
        names.stream()
            .filter(it ->
                older.contains(it) && ItemColumns.differsBesides(ignored, utf8(it), older.utf8(it)))
            .collect(Collectors.toSet());
    comparison = ignored.isEmpty() ? null : new Comparison(older.tag(), ignored, changed);
    return changed;
  }

  /** The answer to an edit that has made {@code next} of this list. */
  PoolResult differenceTo(ItemList next) {
    return Lists.difference(data, next.data, next.tag());
  }

  Map<String, PoolEdit> piecesById() {
    Map<String, PoolEdit> byId = new LinkedHashMap<>();
    Iterator<String> ids = pieceIds().iterator();
    pieces().forEach(piece -> byId.put(ids.next(), piece));
    return byId;
  }

  ItemList without(ItemList others) {
    Map<String, ByteString> items = new LinkedHashMap<>(data);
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
    return PoolLimits.bytes(name) + utf8(name).size();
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
        pieces.add(editOf(names.subList(from, i + 1)));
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
