package io.ringdaemon.kv;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Rejects protobuf messages whose objects would take far more memory than their bytes. For example,
 * an empty element of a list takes 2 bytes on the wire and about 100 as an object. Estimates the
 * memory from the fields, before any object is created. Stateless; any thread.
 */
public final class ProtobufLimit {
  /** Messages up to this size aren't checked. */
  private static final int MAX_UNCHECKED_BYTES = 4 << 10;

  private static final int MAX_MEMORY_PER_BYTE = 12;
  private static final int BASE_MEMORY = 256 << 10;

  // Approximate memory in bytes.
  private static final int MESSAGE = 64;
  private static final int TEXT = 48;
  private static final int NUMBER = 8;
  private static final int UNKNOWN = 96;

  private final CodedInputStream in;
  private long memoryLeft;
  private int messagesLeft;

  private ProtobufLimit(byte[] bytes, int maxMessages) {
    this.in = CodedInputStream.newInstance(bytes);
    this.memoryLeft = (long) MAX_MEMORY_PER_BYTE * bytes.length + BASE_MEMORY;
    this.messagesLeft = maxMessages;
  }

  /**
   * Throws {@link MalformedValueException} if {@code bytes} would take too much memory or aren't
   * protobuf.
   */
  public static void check(byte[] bytes, Descriptor type) {
    check(bytes, type, Integer.MAX_VALUE);
  }

  /**
   * Also rejects more than {@code maxMessages} nested messages. An entry of a map counts as two:
   * the entry and its value.
   */
  public static void check(byte[] bytes, Descriptor type, int maxMessages) {
    if (bytes.length <= MAX_UNCHECKED_BYTES) {
      return;
    }
    try {
      new ProtobufLimit(bytes, maxMessages).walk(type);
    } catch (IOException malformed) {
      throw new MalformedValueException("no protobuf: " + malformed.getMessage(), malformed);
    }
  }

  /**
   * Parses {@code bytes} if they pass {@link #check}. Throws only {@link MalformedValueException}.
   */
  public static <M extends Message> M parse(byte[] bytes, M type) {
    return parse(bytes, type, Integer.MAX_VALUE);
  }

  /** The same with a limit for nested messages. */
  @SuppressWarnings("unchecked") // a message's parser returns its own class
  public static <M extends Message> M parse(byte[] bytes, M type, int maxMessages) {
    check(bytes, type.getDescriptorForType(), maxMessages);
    try {
      return (M) type.getParserForType().parseFrom(bytes);
    } catch (IOException malformed) {
      throw new MalformedValueException(
          "not a valid %s: %s"
              .formatted(type.getDescriptorForType().getName(), malformed.getMessage()),
          malformed);
    }
  }

  private void walk(Descriptor type) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      if (WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        int before = in.getTotalBytesRead();
        in.skipField(tag);
        boolean group = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP;
        consume(group ? (long) UNKNOWN * (in.getTotalBytesRead() - before) : number(field));
        continue;
      }
      int length = in.readRawVarint32();
      if (field != null && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        consume(MESSAGE);
        if (--messagesLeft < 0) {
          throw new MalformedValueException("too many entries");
        }
        int outer = in.pushLimit(length);
        walk(field.getMessageType());
        in.popLimit(outer);
      } else {
        consume(field == null ? UNKNOWN : field.isPackable() ? (long) NUMBER * length : TEXT);
        in.skipRawBytes(length);
      }
    }
  }

  private static int number(@Nullable FieldDescriptor field) {
    return field == null ? UNKNOWN : field.isRepeated() ? NUMBER : 0;
  }

  private void consume(long memory) {
    memoryLeft -= memory;
    if (memoryLeft < 0) {
      throw new MalformedValueException("a message that takes far more memory than bytes");
    }
  }
}
