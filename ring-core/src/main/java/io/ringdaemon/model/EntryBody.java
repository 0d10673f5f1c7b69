package io.ringdaemon.model;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.token.Tokens;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * All fields of an entry except its heartbeat. Heartbeats share one body, so its hash, which takes
 * microseconds, is computed once.
 *
 * <p><b>Threading:</b> immutable but for the remembered hash; any thread.
 */
final class EntryBody {
  /** What is gossiped. A record, so that {@code equals} compares every field. */
  record Fields(
      String id,
      String addr,
      int stateNumber,
      Tokens tokens,
      String zone,
      long registered,
      ReadOnly readOnly,
      NavigableMap<Long, Long> versions,
      Origin origin,
      Optional<Registrant> registrant,
      ByteString unknown) {
    private Draft draft() {
      Draft draft = new Draft(id);
      draft.addr = addr;
      draft.stateNumber = stateNumber;
      draft.tokens = tokens;
      draft.zone = zone;
      draft.registered = registered;
      draft.readOnly = readOnly;
      draft.versions = versions;
      draft.origin = origin;
      draft.registrant = registrant;
      draft.unknown = unknown;
      return draft;
    }

    private int memory() {
      int text = id.length() + addr.length() + zone.length();
      int ofOrigin = origin.node().name().length() + origin.failingCheck().length();
      // The tokens of a registration aren't in its entry, but each view has them.
      int derived = registrant.map(it -> it.weight() * Registrant.TOKENS_PER_WEIGHT).orElse(0);
      return ENTRY
          + 2 * (text + ofOrigin)
          + registrant.map(Registrant::memory).orElse(0)
          + TOKEN * Math.max(tokens.size(), derived)
          + VERSION * versions.size()
          + unknown.size();
    }

    String describe() {
      return "%s zone=%s tokens=%s registered=%d %s versions=%s %s unknown=%d B"
              .formatted(addr, zone, tokens, registered, readOnly, versions, origin, unknown.size())
          + registrant.map(it -> " " + it).orElse("");
    }
  }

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
    Optional<Registrant> registrant = Optional.empty();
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

  final Fields fields;
  final InstanceState state;
  final int memory;
  private int size; // of the canonical bytes; set before the hash
  private volatile long hash; // 0: not worked out yet

  EntryBody(Draft draft) {
    if (draft.id.isEmpty() || draft.id.length() > InstanceDesc.MAX_ID) {
      throw new IllegalArgumentException(
          "an instance id has 1 to %d characters, not %d"
              .formatted(InstanceDesc.MAX_ID, draft.id.length()));
    }
    this.state = InstanceState.of(draft.stateNumber);
    this.fields =
        new Fields(
            draft.id,
            draft.addr,
            draft.stateNumber,
            state == InstanceState.LEFT ? Tokens.NONE : draft.tokens,
            draft.zone,
            draft.registered,
            draft.readOnly,
            draft.versions.isEmpty()
                ? Collections.emptyNavigableMap()
                : Collections.unmodifiableNavigableMap(new TreeMap<>(draft.versions)),
            draft.origin,
            draft.registrant,
            draft.unknown);
    this.memory = fields.memory();
  }

  EntryBody with(Consumer<Draft> change) {
    Draft draft = fields.draft();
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
    var _ = hash(); // both are worked out at once
    return size;
  }

  @Override
  public boolean equals(Object other) {
    return this == other || (other instanceof EntryBody body && fields.equals(body.fields));
  }

  @Override
  public int hashCode() {
    return fields.hashCode();
  }
}
