package io.ringdaemon.lock;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Optional;

/**
 * One step of a {@link LockCommand.Transaction}, with the fields of Consul's API.
 *
 * @param index the index that {@code cas}, {@code delete-cas} and {@code check-index} expect
 * @param session the session for {@code lock}, {@code unlock} and {@code check-session}
 */
public record Operation(
    Verb verb, String key, ByteString value, long flags, long index, String session) {
  /** What an operation does. */
  public enum Verb {
    SET,
    CAS,
    LOCK,
    UNLOCK,
    GET,
    GET_OR_EMPTY,
    GET_TREE,
    CHECK_INDEX,
    CHECK_SESSION,
    CHECK_NOT_EXISTS,
    DELETE,
    DELETE_TREE,
    DELETE_CAS;

    private final String word = name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');

    /** Its name in Consul's API. */
    public String word() {
      return word;
    }

    /** The verb with this name. */
    public static Optional<Verb> named(String word) {
      return Arrays.stream(values()).filter(verb -> verb.word.equals(word)).findFirst();
    }

    /** Whether it has results. */
    public boolean returnsEntries() {
      return switch (this) {
        case CHECK_NOT_EXISTS, DELETE, DELETE_TREE, DELETE_CAS -> false;
        default -> true;
      };
    }

    /** Whether it changes nothing. */
    public boolean reads() {
      return switch (this) {
        case GET, GET_OR_EMPTY, GET_TREE, CHECK_INDEX, CHECK_SESSION, CHECK_NOT_EXISTS -> true;
        default -> false;
      };
    }
  }

  /** An operation that needs only a key. */
  public static Operation of(Verb verb, String key) {
    return new Operation(verb, key, ByteString.EMPTY, 0, 0, "");
  }

  int size() {
    return 64 + key.length() + value.size() + session.length();
  }
}
