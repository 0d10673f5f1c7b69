package io.ringdaemon.model;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.token.Tokens;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * All fields of an entry except its heartbeat. Heartbeats share one body, so its hash, which takes
 * microseconds, is computed once.
 *
 * <p><b>Threading:</b> immutable but for the remembered hash; any thread.
 */
final class EntryBody {
  /** The fields of a body under construction. */
  static final class Draft {
    final String id;
    String addr = "";
    int stateNumber;
    Tokens tokens = Tokens.NONE;
    String zone = "";
    long registered;
    ReadOnly readOnly = ReadOnly.NEVER;
    Map<Long, Long> versions = Map.of();
    Origin origin = Origin.UNKNOWN;
    ByteString unknown = ByteString.EMPTY;

    Draft(String id) {
      this.id = id;
    }
  }

  // Estimated heap bytes. A token is stored in the entry, in the view, and in the next view while
  // that is built.
  private static final int ENTRY = 400;
  private static final int TOKEN = 16;
  private static final int VERSION = 64;

  final String id;
  final String addr;
  final int stateNumber;
  final InstanceState state;
  final Tokens tokens;
  final String zone;
  final long registered;
  final ReadOnly readOnly;
  final NavigableMap<Long, Long> versions;
  final Origin origin;
  final ByteString unknown;
  final int memory;
  private int size; // of the canonical bytes; set before the hash
  private volatile long hash; // 0: not worked out yet

  EntryBody(Draft draft) {
    if (draft.id.isEmpty() || draft.id.length() > InstanceDesc.MAX_ID) {
      throw new IllegalArgumentException(
          "an instance id has 1 to %d characters, not %d"
              .formatted(InstanceDesc.MAX_ID, draft.id.length()));
    }
    this.id = draft.id;
    this.addr = draft.addr;
    this.stateNumber = draft.stateNumber;
    this.state = InstanceState.of(draft.stateNumber);
    this.tokens = state == InstanceState.LEFT ? Tokens.NONE : draft.tokens;
    this.zone = draft.zone;
    this.registered = draft.registered;
    this.readOnly = draft.readOnly;
    this.versions =
        draft.versions.isEmpty()
            ? Collections.emptyNavigableMap()
            : Collections.unmodifiableNavigableMap(new TreeMap<>(draft.versions));
    this.origin = draft.origin;
    this.unknown = draft.unknown;
    int text = id.length() + addr.length() + zone.length();
    int ofOrigin = origin.node().name().length() + origin.failingCheck().length();
    this.memory =
        ENTRY
            + 2 * (text + ofOrigin)
            + TOKEN * tokens.size()
            + VERSION * versions.size()
            + unknown.size();
  }

  EntryBody with(Consumer<Draft> change) {
    Draft draft = new Draft(id);
    draft.addr = addr;
    draft.stateNumber = stateNumber;
    draft.tokens = tokens;
    draft.zone = zone;
    draft.registered = registered;
    draft.readOnly = readOnly;
    draft.versions = versions;
    draft.origin = origin;
    draft.unknown = unknown;
    change.accept(draft);
    return new EntryBody(draft);
  }

  long hash() {
    long known = hash;
    if (known == 0) {
      byte[] canonical = RingCodec.canonical(new InstanceDesc(this, 0, 0));
      size = canonical.length;
      known = Hashes.fnv64(canonical);
      hash = known;
    }
    return known;
  }

  /** How many canonical bytes {@link #hash} is made of. */
  int size() {
    var unused = hash(); // both are worked out at once
    return size;
  }

  String describe() {
    return "%s zone=%s tokens=%s registered=%d %s versions=%s %s unknown=%d B"
        .formatted(addr, zone, tokens, registered, readOnly, versions, origin, unknown.size());
  }

  @Override
  public boolean equals(Object other) {
    return this == other
        || (other instanceof EntryBody body
            && id.equals(body.id)
            && stateNumber == body.stateNumber
            && addr.equals(body.addr)
            && zone.equals(body.zone)
            && registered == body.registered
            && readOnly.equals(body.readOnly)
            && origin.equals(body.origin)
            && tokens.equals(body.tokens)
            && versions.equals(body.versions)
            && unknown.equals(body.unknown));
  }

  @Override
  public int hashCode() {
    return Objects.hash(id, addr, stateNumber, tokens, zone, registered, readOnly, origin);
  }
}
