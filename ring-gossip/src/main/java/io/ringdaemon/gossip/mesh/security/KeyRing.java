package io.ringdaemon.gossip.mesh.security;

import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * The keys that the nodes of a cluster share. The first one that a peer has too encrypts, all can
 * decrypt. The file has one key per line, 16, 24 or 32 bytes in base64, as in memberlist and Serf.
 * Empty lines and comments after {@code #} are ignored. Immutable. <b>Bounds:</b> 16 keys.
 */
public final class KeyRing implements Credentials {
  /** The comment after the new key, while {@code ring-daemon rotate} is halfway. */
  public static final String NEXT = "# next";

  static final int MAX = 16;
  private static final Set<Integer> SIZES = Set.of(16, 24, 32);

  /** One key. Equal by its bytes; its text is a fingerprint. */
  static final class Key {
    private final byte[] bytes;

    private Key(byte[] bytes) {
      this.bytes = bytes;
    }

    /** The secret itself, not a copy. */
    byte[] bytes() {
      return bytes;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && MessageDigest.isEqual(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(bytes);
    }

    /** A fingerprint of eight digits, from which the key can't be derived. */
    @Override
    public String toString() {
      byte[] print = Hmac.of(bytes, "ring-daemon key fingerprint".getBytes(Hmac.ASCII));
      return java.util.HexFormat.of().formatHex(print, 0, 4);
    }
  }

  private final List<Key> keys;

  private final Optional<String> next;

  private KeyRing(List<Key> keys, Optional<String> next) {
    this.next = next;
    this.keys = List.copyOf(keys);
  }

  /** Reads the file. Blocks. */
  static KeyRing read(Path file) {
    return parse(file, SecretFile.text(file));
  }

  /** The keys in {@code text}; {@code file} is for messages. Error messages never contain keys. */
  public static KeyRing parse(Path file, String text) {
    List<Key> keys = new ArrayList<>();
    Optional<String> next = Optional.empty();
    int number = 0;
    for (String line : text.split("\n", -1)) {
      number++;
      int comment = line.indexOf('#');
      String encoded = (comment < 0 ? line : line.substring(0, comment)).strip();
      if (!encoded.isEmpty()) {
        add(keys, new Key(decoded(file, number, encoded)), file, number);
        if (next.isEmpty() && line.strip().endsWith(" " + NEXT)) {
          next = Optional.of(keys.getLast().toString());
        }
      }
    }
    if (keys.isEmpty()) {
      throw new SecretFileException(
          file, "holds no key: \"ring-daemon keygen\" prints one; it wants one key a line");
    }
    return new KeyRing(keys, next);
  }

  private static void add(List<Key> keys, Key key, Path file, int line) {
    if (keys.contains(key)) {
      throw new SecretFileException(
          file, line, "the same key as key " + (keys.indexOf(key) + 1) + ": remove one of them");
    }
    if (keys.size() == MAX) {
      throw new SecretFileException(file, line, "expected at most " + MAX + " keys");
    }
    keys.add(key);
  }

  private static byte[] decoded(Path file, int line, String encoded) {
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(encoded);
    } catch (IllegalArgumentException notBase64) {
      throw new SecretFileException(
          file, line, "expected a key in base64, as \"ring-daemon keygen\" prints it");
    }
    if (!SIZES.contains(bytes.length)) {
      throw new SecretFileException(
          file,
          line,
          "expected a key of 16, 24 or 32 bytes in base64, this one has " + bytes.length);
    }
    return bytes;
  }

  /** A new key in base64, to be kept in a file; {@code chance} must be a secure one. */
  public static String generate(int bits, RandomGenerator chance) {
    if (!SIZES.contains(bits / 8) || bits % 8 != 0) {
      throw new IllegalArgumentException("bits must be 128, 192 or 256: " + bits);
    }
    byte[] bytes = new byte[bits / 8];
    chance.nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** The key that encrypts. */
  Key first() {
    return keys.getFirst();
  }

  List<Key> all() {
    return keys;
  }

  public List<String> fingerprints() {
    return keys.stream().map(Key::toString).toList();
  }

  /** The fingerprint of the key that is marked with {@link #NEXT}. */
  public Optional<String> next() {
    return next;
  }

  @Override
  public String description() {
    return "keys " + String.join(", ", fingerprints());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyRing ring && keys.equals(ring.keys);
  }

  @Override
  public int hashCode() {
    return keys.hashCode();
  }

  @Override
  public String toString() {
    return description();
  }
}
