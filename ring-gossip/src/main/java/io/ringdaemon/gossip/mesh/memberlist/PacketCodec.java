package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.kv.MalformedValueException;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;

/**
 * The bytes of packets. From the outside: label, encryption, checksum, compression, and one message
 * or several. All but the message are optional.
 *
 * <p><b>Bounds:</b> a packet that decompresses to more than the given number of bytes, or to more
 * than {@value #MAX_MESSAGES} messages, is malformed.
 */
final class PacketCodec {
  /** The most messages in one compound, and the longest of them. */
  static final int MAX_PARTS = 255;

  static final int MAX_PART = 0xFFFF;

  private static final int MAX_MESSAGES = 10_000;
  private static final int MAX_DEPTH = 4;
  private static final int CHECKSUM = 5; // type and CRC

  /**
   * What was in a packet.
   *
   * @param unreadable how many other messages couldn't be read
   * @param decompressed how many bytes its compressed messages have in all
   */
  record Packet(List<Message> messages, int unreadable, int decompressed) {}

  private final int most;
  private final List<Message> messages = new ArrayList<>();
  private int decompressed;
  private int unreadable;

  private PacketCodec(int most) {
    this.most = most;
  }

  /** How many bytes a packet has besides its messages, if there are this many. */
  static int overhead(Envelope envelope, int parts) {
    return envelope.header().length
        + (envelope.encryption().isPresent() ? Encryption.OVERHEAD : 0)
        + CHECKSUM
        + (parts == 1 ? 0 : 2 + 2 * parts);
  }

  /**
   * Makes a packet of encoded messages. If there are several, they are at most {@link #MAX_PARTS},
   * and none is longer than {@link #MAX_PART}.
   */
  static byte[] encode(Envelope envelope, List<byte[]> messages, boolean checksum) {
    byte[] content = messages.size() == 1 ? messages.getFirst() : compound(messages);
    if (checksum) {
      CRC32 crc = new CRC32();
      crc.update(content);
      content =
          ByteBuffer.allocate(CHECKSUM + content.length)
              .put(MessageType.CHECKSUM.code())
              .putInt((int) crc.getValue())
              .put(content)
              .array();
    }
    if (envelope.encryption().isPresent()) {
      content = envelope.encryption().get().encrypt(content, envelope.labelBytes());
    }
    byte[] header = envelope.header();
    return header.length == 0
        ? content
        : ByteBuffer.allocate(header.length + content.length).put(header).put(content).array();
  }

  private static byte[] compound(List<byte[]> messages) {
    if (messages.size() > MAX_PARTS) {
      throw new IllegalArgumentException(messages.size() + " messages in a packet");
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(256);
    out.write(MessageType.COMPOUND.code());
    out.write(messages.size());
    for (byte[] message : messages) {
      if (message.length > MAX_PART) {
        throw new IllegalArgumentException("a part of " + message.length + " bytes");
      }
      out.write(message.length >>> 8);
      out.write(message.length);
    }
    messages.forEach(out::writeBytes);
    return out.toByteArray();
  }

  /**
   * Reads a packet from the end of its label on. Fails with {@link MalformedValueException} if it
   * can't be decrypted, or its checksum is wrong. Single messages that can't be read are counted.
   *
   * @param most the number of bytes that it may decompress to
   */
  static Packet decode(Envelope envelope, byte[] packet, int from, int most) {
    byte[] bytes = packet;
    int start = from;
    if (envelope.encryption().isPresent()) {
      bytes =
          envelope.encryption().get().decrypt(packet, from, packet.length, envelope.labelBytes());
      start = 0;
    }
    if (bytes.length - start >= CHECKSUM && bytes[start] == MessageType.CHECKSUM.code()) {
      CRC32 crc = new CRC32();
      crc.update(bytes, start + CHECKSUM, bytes.length - start - CHECKSUM);
      if ((int) crc.getValue() != ByteBuffer.wrap(bytes).getInt(start + 1)) {
        throw new MalformedValueException("a packet has a wrong checksum");
      }
      start += CHECKSUM;
    }
    PacketCodec codec = new PacketCodec(most);
    codec.read(bytes, start, bytes.length, 0);
    return new Packet(codec.messages, codec.unreadable, codec.decompressed);
  }

  private void read(byte[] bytes, int from, int to, int depth) {
    if (messages.size() + unreadable >= MAX_MESSAGES || depth > MAX_DEPTH) {
      throw new MalformedValueException("a packet of too many messages");
    }
    try {
      if (from < to && bytes[from] == MessageType.COMPOUND.code()) {
        readParts(bytes, from + 1, to, depth);
      } else if (from < to && bytes[from] == MessageType.COMPRESSED.code()) {
        byte[] content = Compression.decompress(bytes, from + 1, to, most - decompressed);
        decompressed += content.length;
        read(content, 0, content.length, depth + 1);
      } else {
        messages.add(MessageCodec.decode(bytes, from, to));
      }
    } catch (MalformedValueException e) {
      if (depth == 0) {
        throw e;
      }
      unreadable++;
    }
  }

  /** Parts that were cut off are missing, the others count. */
  private void readParts(byte[] bytes, int from, int to, int depth) {
    int count = from < to ? bytes[from] & 0xFF : 0;
    int part = from + 1 + 2 * count;
    if (from == to || part > to) {
      throw new MalformedValueException("a packet ends before its first message");
    }
    for (int i = 0; i < count; i++) {
      int at = from + 1 + 2 * i;
      int end = part + ((bytes[at] & 0xFF) << 8 | (bytes[at + 1] & 0xFF));
      if (end > to) {
        unreadable += count - i;
        return;
      }
      read(bytes, part, end, depth + 1);
      part = end;
    }
  }
}
