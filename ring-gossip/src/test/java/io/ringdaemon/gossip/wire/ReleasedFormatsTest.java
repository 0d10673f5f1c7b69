package io.ringdaemon.gossip.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.ringdaemon.Released;
import io.ringdaemon.proto.ChangeMessage;
import io.ringdaemon.proto.Desc;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.GossipMessage;
import io.ringdaemon.proto.HaMessage;
import io.ringdaemon.proto.LeaderRecord;
import io.ringdaemon.proto.PartitionRingDesc;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.VoteMessage;
import java.io.File;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Messages keep the fields and values that they had in every release, so that hosts can be upgraded
 * one by one.
 */
final class ReleasedFormatsTest {
  @Test
  void nothingThatWasReleasedHasChanged() throws IOException {
    SortedSet<String> current = new TreeSet<>();
    Set<FileDescriptor> files = new HashSet<>();
    for (Descriptor message :
        List.of(
            Frame.getDescriptor(),
            Desc.getDescriptor(),
            PartitionRingDesc.getDescriptor(),
            GossipMessage.getDescriptor(),
            LeaderRecord.getDescriptor(),
            ChangeMessage.getDescriptor(),
            VoteMessage.getDescriptor(),
            TableMessage.getDescriptor(),
            HaMessage.getDescriptor())) {
      collect(message.getFile(), files);
    }
    assertThat(files)
        .extracting(FileDescriptor::getName)
        .containsExactlyInAnyOrder(new File("../proto/src/main/protobuf").list());
    for (FileDescriptor file : files) {
      file.getMessageTypes().forEach(message -> describe(message, current));
      file.getEnumTypes().forEach(type -> describe(type, current));
    }
    Released.assertKept("formats.txt", current);
  }

  private static void collect(FileDescriptor file, Set<FileDescriptor> files) {
    if (files.add(file)) {
      file.getDependencies().forEach(imported -> collect(imported, files));
    }
  }

  private static void describe(Descriptor message, Set<String> lines) {
    for (FieldDescriptor field : message.getFields()) {
      String type =
          switch (field.getJavaType()) {
            case MESSAGE -> field.getMessageType().getFullName();
            case ENUM -> field.getEnumType().getFullName();
            default -> field.getType().name().toLowerCase(java.util.Locale.ROOT);
          };
      lines.add(
          "%s = %d: %s%s"
              .formatted(
                  field.getFullName(),
                  field.getNumber(),
                  field.isRepeated() ? "repeated " : "",
                  type));
    }
    message.getNestedTypes().forEach(nested -> describe(nested, lines));
    message.getEnumTypes().forEach(type -> describe(type, lines));
  }

  private static void describe(EnumDescriptor type, Set<String> lines) {
    type.getValues()
        .forEach(value -> lines.add(value.getFullName() + " = " + value.getNumber() + ": value"));
  }
}
