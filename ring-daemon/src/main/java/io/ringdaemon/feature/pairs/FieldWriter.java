package io.ringdaemon.feature.pairs;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Writes the fields of a protobuf message into an array that grows. */
final class FieldWriter {
  private byte[] out;
  private int length;

  FieldWriter(int capacity) {
    this.out = new byte[capacity];
  }

  /** Begins a field that is a text, a message or a packed list. Its bytes must follow. */
  FieldWriter begin(int field, int size) {
    return varint(field << 3 | 2).varint(size);
  }

  FieldWriter field(int field, byte[] content) {
    return begin(field, content.length).bytes(content, 0, content.length);
  }

  FieldWriter field(int field, String text) {
    return field(field, text.getBytes(StandardCharsets.UTF_8));
  }

  FieldWriter bytes(byte[] source, int from, int to) {
    makeRoom(to - from);
    System.arraycopy(source, from, out, length, to - from);
    length += to - from;
    return this;
  }

  FieldWriter varint(int number) {
    makeRoom(size(number));
    int rest = number;
    for (; rest > 0x7F; rest >>>= 7) {
      out[length++] = (byte) (rest | 0x80);
    }
    out[length++] = (byte) rest;
    return this;
  }

  /** How many bytes {@link #varint} writes. */
  static int size(int number) {
    return number == 0 ? 1 : (38 - Integer.numberOfLeadingZeros(number)) / 7;
  }

  private void makeRoom(int more) {
    if (more > out.length - length) {
      out = Arrays.copyOf(out, length + more + length / 4);
    }
  }

  byte[] toArray() {
    return Arrays.copyOf(out, length);
  }
}
