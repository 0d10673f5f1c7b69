package io.ringdaemon.feature.pairs;

import io.ringdaemon.kv.MalformedValueException;

/**
 * Reads the fields of a protobuf message that is a part of an array, without copying. Fails with
 * {@link MalformedValueException} if the bytes are no message.
 */
final class FieldReader {
  private static final int VARINT = 0;
  private static final int FIXED_64 = 1;
  private static final int BYTES = 2;
  private static final int FIXED_32 = 5;

  private final byte[] bytes;
  private int at;
  private int end;
  private int start;
  private int field;
  private int type;
  private long number;
  private int from;

  FieldReader(byte[] bytes) {
    this.bytes = bytes;
    this.end = bytes.length;
  }

  /** Continues with another message. */
  void read(int messageFrom, int messageTo) {
    at = messageFrom;
    end = messageTo;
  }

  /** Reads a whole field; false at the end of the message. */
  boolean next() {
    if (at == end) {
      return false;
    }
    start = at;
    long tag = varint();
    field = (int) (tag >>> 3);
    type = (int) tag & 7;
    if (type == VARINT) {
      number = varint();
    } else {
      long length = length();
      from = at;
      if (length < 0 || length > end - at) {
        throw new MalformedValueException("a field is longer than its message");
      }
      at += (int) length;
    }
    return true;
  }

  private long length() {
    return switch (type) {
      case BYTES -> varint();
      case FIXED_64 -> 8;
      case FIXED_32 -> 4;
      default -> throw new MalformedValueException("a field of the unknown type " + type);
    };
  }

  /** Reads a number that has no tag, as in packed lists. */
  long varint() {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      if (at == end) {
        throw new MalformedValueException("a message ends within a number");
      }
      byte next = bytes[at++];
      value |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new MalformedValueException("a number has more than 64 bits");
  }

  boolean atEnd() {
    return at == end;
  }

  int field() {
    return field;
  }

  /** Whether the field is a text, a message or a packed list. */
  boolean hasBytes() {
    return type == BYTES;
  }

  /** The value of a number; 0 for other fields. */
  long number() {
    return type == VARINT ? number : 0;
  }

  /** Where the field begins, its tag included. */
  int start() {
    return start;
  }

  /** Where the bytes of the field begin. They end {@link #at}. */
  int from() {
    return from;
  }

  /** The position after the field. */
  int at() {
    return at;
  }
}
