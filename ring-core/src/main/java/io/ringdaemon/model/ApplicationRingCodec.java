package io.ringdaemon.model;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Quota;
import java.util.Optional;

/**
 * The codec of rings of applications. The bytes are those of {@link RingCodec}, but the id differs,
 * so other programs ignore these values instead of misreading them: their entries have no tokens,
 * because those follow from ring and id ({@link Registrant#tokens}).
 *
 * <p><b>Plumbing of the daemon, not for applications.</b>
 */
public final class ApplicationRingCodec implements Codec<RingDesc> {
  public static final ApplicationRingCodec INSTANCE = new ApplicationRingCodec();

  private static final String PREFIX = "ring-daemon/applications/";

  private ApplicationRingCodec() {}

  /** Where the ring of this name is gossiped. */
  public static Key<RingDesc> key(String ring) {
    return new Key<>(PREFIX + ring, INSTANCE);
  }

  /** The name of the ring at {@code key}; empty if that is no ring of applications. */
  public static Optional<String> ringAt(Key<?> key) {
    return key.codec().id().equals(INSTANCE.id()) && key.name().startsWith(PREFIX)
        ? Optional.of(key.name().substring(PREFIX.length()))
        : Optional.empty();
  }

  @Override
  public String id() {
    return "applicationRingDesc";
  }

  @Override
  public Quota quota() {
    return Quota.APPLICATIONS;
  }

  @Override
  public RingDesc empty() {
    return RingDesc.EMPTY;
  }

  @Override
  public byte[] encode(RingDesc ring) {
    return RingCodec.INSTANCE.encode(ring);
  }

  @Override
  public RingDesc decode(byte[] bytes) {
    RingDesc ring = RingCodec.INSTANCE.decode(bytes);
    for (InstanceDesc instance : ring.instances()) {
      if (instance.registrant().isEmpty()) {
        throw new MalformedValueException("instance " + instance.id() + " has no incarnation");
      }
    }
    return ring;
  }

  @Override
  public String text(RingDesc ring) {
    return RingCodec.INSTANCE.text(ring);
  }
}
