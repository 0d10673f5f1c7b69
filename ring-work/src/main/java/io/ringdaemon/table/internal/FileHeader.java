package io.ringdaemon.table.internal;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import io.ringdaemon.kv.MalformedValueException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The beginning of a table's file, which proves that the file is whole. It consists of four
 * protobuf fields, so every release can decode the file with the header in place
 * (docs/dev/formats.md, "The header of a table's file").
 *
 * @param written Unix milliseconds
 * @param founded see {@link Lineage#founded}
 */
public record FileHeader(long written, long founded) {
  private static final int TAG_BYTES = 5;
  private static final int FIELD_BYTES = TAG_BYTES + Long.BYTES;
  public static final int BYTES = 4 * FIELD_BYTES;

  /** So high that no damage to a single byte turns its tag into a field of a table. */
  private static final int FIRST_FIELD = 500_000_001;

  /** The highest field that a release without headers has written. */
  private static final int LAST_OLDER_FIELD = 6;

  /** The bytes to write in front of {@code content}. */
  public byte[] encode(byte[] content) {
    return encode(content.length, Stream.of(ByteBuffer.wrap(content)));
  }

  /** A whole file in parts: this header, and then the content. */
  public List<byte[]> before(List<byte[]> content) {
    return FileParts.join(
        encode(FileParts.length(content), content.stream().map(ByteBuffer::wrap)), content);
  }

  /** The number of bytes that follow an encoded header. */
  public static int contentLength(byte[] header) {
    return Math.toIntExact(field(header, 0));
  }

  private byte[] encode(int length, Stream<ByteBuffer> content) {
    CRC32C checksum = new CRC32C();
    checksum.update(fields(length, 0, written, founded));
    content.forEach(checksum::update);
    return fields(length, checksum.getValue(), written, founded);
  }

  private static byte[] fields(long... values) {
    UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();
    for (int i = 0; i < values.length; i++) {
      fields.addField(
          FIRST_FIELD + i, UnknownFieldSet.Field.newBuilder().addFixed64(values[i]).build());
    }
    return fields.build().toByteArray();
  }

  /** The header of a whole file. Throws {@link MalformedValueException} if any byte is wrong. */
  public static FileHeader verify(byte[] file) {
    if (file.length < BYTES) {
      throw new MalformedValueException(file.length == 0 ? "it is empty" : "it is cut off");
    }
    FileHeader header = new FileHeader(field(file, 2), field(file, 3));
    int length = file.length - BYTES;
    byte[] expected = header.encode(length, Stream.of(ByteBuffer.wrap(file, BYTES, length)));
    if (!Arrays.equals(expected, 0, BYTES, file, 0, BYTES)) {
      throw new MalformedValueException(
          field(file, 0) == length ? "its checksum is wrong" : "its length is wrong");
    }
    return header;
  }

  private static long field(byte[] file, int index) {
    return ByteBuffer.wrap(file)
        .order(ByteOrder.LITTLE_ENDIAN)
        .getLong(index * FIELD_BYTES + TAG_BYTES);
  }

  /** Whether a file has content, and only fields that releases without headers write. */
  public static boolean isOfOlderRelease(CodedInputStream file) {
    try {
      for (int tag = file.readTag(); tag != 0; tag = file.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) > LAST_OLDER_FIELD || !file.skipField(tag)) {
          return false;
        }
      }
      return file.getTotalBytesRead() > 0;
    } catch (IOException damaged) {
      return false;
    }
  }
}
