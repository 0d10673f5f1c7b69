package io.ringdaemon.gossip.mesh.security;

import java.util.Arrays;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One end of a connection that is encrypted with shared keys.
 *
 * <pre>
 *   dialer                                              acceptor
 *     00 01, 32 bytes  ───────────────────────────────▶
 *                             ◀────────────────────────  00 01, 32 bytes
 *     00 02, sealed frame 0, 1, 2 …  ◀─────────────────▶  00 02, sealed frame 0, 1, 2 …
 *     00 03: "I have none of your keys", then the connection ends (either way)
 * </pre>
 *
 * <p><b>Guarantees:</b> a frame that decrypts was sent by a holder of a key, on this connection, in
 * this direction, as the next frame. <b>Not guaranteed:</b> that no frames are missing at the end
 * (loss is normal in gossip), and forward secrecy, which TLS has: whoever learns a key can decrypt
 * recorded traffic. A holder of a key can pretend to be any node.
 *
 * <p>Each side encrypts with the first of its keys that the other side's greeting hints at ({@link
 * KeyHints}), or else with its first key. The other side tries all its keys on frame 0. Unencrypted
 * frames never begin with 00, because 0 isn't a valid field number in protobuf. Pure; not
 * thread-safe.
 */
public final class SealedSession {
  /** How many bytes encryption adds to a frame. */
  public static final int OVERHEAD = 2 + SealKey.TAG;

  private static final byte MARK = 0;
  private static final byte HELLO = 1;
  private static final byte SEALED = 2;
  private static final byte NO_COMMON_KEY = 3;
  private static final int RANDOM = KeyHints.LENGTH;

  /** Is told what a received frame was. Exactly one method is called. */
  public interface FrameHandler {
    /** The other side's random bytes have arrived, so {@link #seal} can be used. */
    void greeted();

    /** A frame was decrypted. */
    void opened(byte[] frame);

    /** The connection must end; {@code answer}, if not empty, tells the other side why. */
    void refused(ConnectionFailure failure, byte[] answer);
  }

  private static final byte[] NO_ANSWER = {};

  private final Side side;
  private final KeyRing keys;
  private final byte[] mine;
  private byte @Nullable [] theirs;
  private @Nullable SealKey out;
  private @Nullable SealKey in;
  private KeyRing.Key outShared;
  private KeyRing.@Nullable Key inShared;

  /** {@code chance} must be cryptographically secure, or two sessions could have the same keys. */
  public SealedSession(Side side, KeyRing keys, RandomGenerator chance) {
    this.side = side;
    this.keys = keys;
    this.mine = KeyHints.create(keys, chance);
    this.outShared = keys.first();
  }

  /** Whether a frame belongs to this protocol, so isn't an unencrypted one. */
  public static boolean marked(byte[] frame) {
    return frame.length > 0 && frame[0] == MARK;
  }

  /** Whether a frame is the first one of a peer that uses shared keys. */
  public static boolean greets(byte[] frame) {
    return marked(frame) && frame.length == 2 + RANDOM && frame[1] == HELLO;
  }

  /**
   * The first frame to send, with our random bytes. The acceptor sends it after the dialer's has
   * arrived.
   */
  public byte[] hello() {
    byte[] frame = helloWithoutKeys();
    System.arraycopy(mine, 0, frame, 2, RANDOM);
    return frame;
  }

  /** The first frame of a caller that only wants to read the answer's {@link #hints}. */
  public static byte[] helloWithoutKeys() {
    byte[] frame = new byte[2 + RANDOM];
    frame[1] = HELLO;
    return frame;
  }

  /** Empty unless the frame is a greeting. */
  public static Optional<KeyHints> hints(byte[] frame) {
    return greets(frame)
        ? Optional.of(new KeyHints(Arrays.copyOfRange(frame, 2, frame.length)))
        : Optional.empty();
  }

  /** Whether {@link #seal} can be used. */
  public boolean ready() {
    return out != null;
  }

  /** Encrypts a frame, which must be the next one that is sent. */
  public byte[] seal(byte[] frame) {
    SealKey key = out;
    if (key == null) {
      throw new IllegalStateException("the handshake isn't complete");
    }
    byte[] sealed = new byte[frame.length + OVERHEAD];
    sealed[1] = SEALED;
    key.seal(frame, sealed, 2);
    return sealed;
  }

  /** Whether every key this connection has used so far is among {@code keys}. */
  public boolean usesOnly(KeyRing others) {
    return others.all().contains(outShared)
        && (inShared == null || others.all().contains(inShared));
  }

  /** Handles the next frame from the other side. */
  public void received(byte[] frame, FrameHandler outcome) {
    if (!marked(frame)) {
      outcome.refused(
          ConnectionFailure.plaintextInsteadOfKeys(side),
          side == Side.ACCEPTOR ? PlaintextNotice.wantsKeys() : NO_ANSWER);
      return;
    }
    byte kind = frame.length < 2 ? 0 : frame[1];
    byte[] random = theirs;
    if (greets(frame) && random == null) {
      theirs = Arrays.copyOfRange(frame, 2, frame.length);
      KeyHints hints = new KeyHints(theirs);
      outShared =
          keys.all().stream().filter(key -> hints.has(key.bytes())).findFirst().orElse(outShared);
      out = key(outShared, theirs, side);
      outcome.greeted();
    } else if (kind == SEALED && random != null) {
      open(frame, random, outcome);
    } else if (kind == NO_COMMON_KEY && frame.length == 2) {
      outcome.refused(ConnectionFailure.ourKeyUnknown(), NO_ANSWER);
    } else {
      outcome.refused(ConnectionFailure.of("malformed"), NO_ANSWER);
    }
  }

  private void open(byte[] frame, byte[] random, FrameHandler outcome) {
    boolean first = in == null;
    Optional<byte[]> plain = in == null ? openFirst(frame, random) : in.open(frame, 2);
    if (plain.isPresent()) {
      outcome.opened(plain.get());
    } else if (first) {
      outcome.refused(ConnectionFailure.unknownKey(), new byte[] {MARK, NO_COMMON_KEY});
    } else {
      outcome.refused(ConnectionFailure.of("unauthentic"), NO_ANSWER);
    }
  }

  private Optional<byte[]> openFirst(byte[] frame, byte[] random) {
    for (KeyRing.Key shared : keys.all()) {
      SealKey key = key(shared, random, side.other());
      Optional<byte[]> plain = key.open(frame, 2);
      if (plain.isPresent()) {
        in = key;
        inShared = shared;
        return plain;
      }
    }
    return Optional.empty();
  }

  private SealKey key(KeyRing.Key shared, byte[] random, Side sender) {
    return side == Side.DIALER
        ? new SealKey(shared, mine, random, sender)
        : new SealKey(shared, random, mine, sender);
  }
}
