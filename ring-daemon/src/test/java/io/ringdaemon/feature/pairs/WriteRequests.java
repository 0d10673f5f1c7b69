package io.ringdaemon.feature.pairs;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.ringdaemon.gossip.wire.SnappyBlock;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Remote write requests of both versions, made and read by protobuf's own library. */
public final class WriteRequests {
  private WriteRequests() {}

  /** A series with a sample; the labels are pairs of name and value. */
  public record Series(long time, List<String> labels) {
    public static Series of(long time, String... labels) {
      return new Series(time, List.of(labels));
    }

    @Override
    public String toString() {
      return labels + "@" + time;
    }
  }

  /** A request as it is sent. */
  public static byte[] compressed(Series series) {
    return SnappyBlock.compress(v1(List.of(series)));
  }

  /** The series of such a request. */
  public static List<Series> received(byte[] compressed) throws InvalidProtocolBufferException {
    return read(WriteFormat.V1, SnappyBlock.decompress(compressed, 1 << 20));
  }

  private static Field bytes(ByteString... values) {
    Field.Builder field = Field.newBuilder();
    for (ByteString value : values) {
      field.addLengthDelimited(value);
    }
    return field.build();
  }

  private static Field number(long value) {
    return Field.newBuilder().addVarint(value).build();
  }

  private static ByteString sample(long time) {
    return UnknownFieldSet.newBuilder()
        .addField(1, Field.newBuilder().addFixed64(Double.doubleToLongBits(1.5)).build())
        .addField(2, number(time))
        .build()
        .toByteString();
  }

  /** With metadata, and a field in each series that this version doesn't know. */
  static byte[] v1(List<Series> series) {
    Field.Builder all = Field.newBuilder();
    for (Series one : series) {
      Field.Builder labels = Field.newBuilder();
      for (int i = 0; i < one.labels.size(); i += 2) {
        labels.addLengthDelimited(
            UnknownFieldSet.newBuilder()
                .addField(1, bytes(ByteString.copyFromUtf8(one.labels.get(i))))
                .addField(2, bytes(ByteString.copyFromUtf8(one.labels.get(i + 1))))
                .build()
                .toByteString());
      }
      all.addLengthDelimited(
          UnknownFieldSet.newBuilder()
              .addField(1, labels.build())
              .addField(2, bytes(sample(one.time)))
              .addField(99, number(7))
              .build()
              .toByteString());
    }
    return UnknownFieldSet.newBuilder()
        .addField(1, all.build())
        .addField(3, bytes(ByteString.copyFromUtf8("\b\1\22\1x")))
        .build()
        .toByteArray();
  }

  static byte[] v2(List<Series> series) {
    Map<String, Integer> symbols = new LinkedHashMap<>(Map.of("", 0));
    Field.Builder all = Field.newBuilder();
    for (Series one : series) {
      ByteArrayOutputStream labels = new ByteArrayOutputStream();
      for (String text : one.labels) {
        int index = symbols.computeIfAbsent(text, key -> symbols.size());
        labels.write(index | 0x80); // two bytes each, as in large tables
        labels.write(0);
      }
      all.addLengthDelimited(
          UnknownFieldSet.newBuilder()
              .addField(1, bytes(ByteString.copyFrom(labels.toByteArray())))
              .addField(2, bytes(sample(one.time)))
              .addField(99, number(7))
              .build()
              .toByteString());
    }
    Field.Builder table = Field.newBuilder();
    symbols.keySet().forEach(text -> table.addLengthDelimited(ByteString.copyFromUtf8(text)));
    return UnknownFieldSet.newBuilder()
        .addField(4, table.build())
        .addField(5, all.build())
        .build()
        .toByteArray();
  }

  static byte[] of(WriteFormat format, List<Series> series) {
    return format == WriteFormat.V1 ? v1(series) : v2(series);
  }

  static List<Series> read(WriteFormat format, byte[] request)
      throws InvalidProtocolBufferException {
    UnknownFieldSet fields = UnknownFieldSet.parseFrom(request);
    List<Series> all = new ArrayList<>();
    boolean v1 = format == WriteFormat.V1;
    for (ByteString one : fields.getField(v1 ? 1 : 5).getLengthDelimitedList()) {
      UnknownFieldSet series = UnknownFieldSet.parseFrom(one);
      if (!series.hasField(99)) {
        throw new AssertionError("an unknown field is lost");
      }
      List<String> labels = new ArrayList<>();
      ByteString packed = series.getField(1).getLengthDelimitedList().get(0);
      if (v1) {
        for (ByteString label : series.getField(1).getLengthDelimitedList()) {
          UnknownFieldSet pair = UnknownFieldSet.parseFrom(label);
          labels.add(text(pair, 1, 0));
          labels.add(text(pair, 2, 0));
        }
      } else {
        for (int i = 0; i < packed.size(); i += packed.byteAt(i) < 0 ? 2 : 1) { // all below 128
          labels.add(text(fields, 4, packed.byteAt(i) & 0x7F));
        }
      }
      UnknownFieldSet sample =
          UnknownFieldSet.parseFrom(series.getField(2).getLengthDelimitedList().get(0));
      all.add(new Series(sample.getField(2).getVarintList().get(0), labels));
    }
    return all;
  }

  private static String text(UnknownFieldSet fields, int number, int index) {
    return fields.getField(number).getLengthDelimitedList().get(index).toStringUtf8();
  }

  /** Takes the labels of each series for its sender. */
  static WriteRequest parse(byte[] bytes, WriteFormat format, WriteRequest.Labels labels) {
    return WriteRequest.parse(bytes, format, labels, scrapes -> Map.of());
  }
}
