package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Majority;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.time.GoDuration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays the transcripts of tables in docs/dev/transcripts. A line that begins with ">" is a
 * command, and the indented lines below it are every message and write that follows. After a change
 * of behavior, copy the new transcript from this module's folder {@code target}.
 */
class TableTranscriptTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));

  private final List<String> played = new ArrayList<>();
  private GossipedTables cluster;
  private SharedTableContract.Writer leader;

  @ParameterizedTest
  @ValueSource(strings = {"new-leader", "without-voters", "lost-disk", "change-of-voters"})
  void happensAsWritten(String story) throws IOException {
    String name = "table-" + story + ".txt";
    List<String> written = Files.readAllLines(ROOT.resolve("docs/dev/transcripts").resolve(name));
    for (String line : written) {
      if (!line.startsWith(" ")) {
        played.add(line);
      }
      if (line.startsWith("> ")) {
        execute(line.substring(2).split(" ", -1));
      }
    }
    Files.write(Files.createDirectories(ROOT.resolve("ring-work/target")).resolve(name), played);

    assertThat(played).containsExactlyElementsOf(written);
  }

  private void execute(String... words) {
    switch (words[0]) {
      case "nodes" -> start(Integer.parseInt(words[1]), Integer.parseInt(words[3]));
      case "lead" -> leader = cluster.writer(number(words[1]));
      case "add" -> {
        var _ = leader.apply(cluster.add(Integer.parseInt(words[1]))).thenAccept(this::printAnswer);
      }
      case "run" -> cluster.time.runFor(GoDuration.parse(words[1]).orElseThrow());
      case "skip" -> {
        int lines = played.size();
        execute("run", words[1]);
        played.subList(lines, played.size()).clear();
      }
      case "cut" -> cluster.deaf.add(number(words[1]));
      case "heal" -> cluster.deaf.clear();
      case "wipe" -> {
        cluster.nodes.get(number(words[1])).onDisk = Optional.empty();
        cluster.restart(number(words[1]));
      }
      case "transfer" -> cluster.transfer = Optional.of(new ToAllNodes());
      case "stored?" ->
          played.add(
              "  "
                  + cluster
                      .nodes
                      .get(cluster.leader)
                      .voted
                      .isStored(cluster.transfer.orElseThrow()));
      case "obstacle?" -> played.add("  " + leader.table().obstacle().orElse("none"));
      default -> throw new IllegalArgumentException("unknown command " + words[0]);
    }
  }

  private void start(int nodes, int voters) {
    cluster =
        new GossipedTables(nodes, voters > 0) {
          @Override
          void onSent(int from, int to, byte[] message) {
            played.add(
                "  %c -> %c  %s"
                    .formatted(
                        'a' + from,
                        'a' + to,
                        text(ProtobufLimit.parse(message, TableMessage.getDefaultInstance()))));
          }

          @Override
          void onWritten(int node, TableDisk.Copy<RingDesc> copy) {
            played.add(
                "  %c has written entries=%d%s"
                    .formatted(
                        'a' + node,
                        copy.table().entries().size(),
                        copy.complete() ? "" : " blank"));
          }
        };
    IntStream.range(voters, nodes).forEach(cluster.nonVoters::add);
  }

  private static int number(String name) {
    return name.charAt(0) - 'a';
  }

  private void printAnswer(Result<Integer> answer) {
    played.add(
        "  the client gets "
            + answer.effect().map(it -> "entries=" + it).orElse("a refusal: " + answer.why()));
  }

  private static String text(TableMessage message) {
    ByteString table =
        message
            .getCopy()
            .concat(message.getState().getTable())
            .concat(message.getSnapshot().getTable());
    int entries =
        table.isEmpty() ? 0 : RingCodec.INSTANCE.decode(table.toByteArray()).entries().size();
    TableRange range = message.getRange();
    return "%s epoch=%d id=%d"
            .formatted(
                message.getKindCase().name().toLowerCase(Locale.ROOT),
                message.getEpoch(),
                message.getId())
        + (entries > 0 ? " entries=" + entries : "")
        + (message.hasRange() ? " range=[" + range.getFrom() + "," + range.getNext() + ")" : "")
        + (message.getState().getBlank() ? " blank" : "")
        + (message.getOnDisk() ? " on_disk" : "");
  }

  /** The next list has all nodes. Most of them must have the table, including the newcomer. */
  private final class ToAllNodes implements Majority.Transfer {
    @Override
    public List<NodeLife> nodes() {
      return cluster.nodes.stream().map(node -> node.self).toList();
    }

    @Override
    public boolean isEnough(Set<NodeLife> stored) {
      return stored.size() > nodes().size() / 2 && stored.contains(nodes().get(nodes().size() - 1));
    }
  }
}
