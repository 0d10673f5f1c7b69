package io.ringdaemon.feature.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.vote.StampedList;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoteStore;
import io.ringdaemon.vote.VoterList;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import io.ringdaemon.whole.LoneDaemon;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

public class HostChangesTest {
  private static final NodeLife SELF = new NodeLife("self", 1);

  /** This node isn't one of the voters. */
  public static Feature feature(LoneDaemon node) {
    return feature(node, "other:1", "");
  }

  private static Feature feature(LoneDaemon node, String voter, String refusal) {
    return feature(node, voter, vote -> CompletableFuture.completedFuture(refusal));
  }

  private static Feature feature(
      LoneDaemon node, String voter, Function<Vote, CompletionStage<String>> reload) {
    var voters = new VoterList(List.of(voter));
    Vote vote =
        node.create(() ->
            new Vote(
                new Vote.Context(
                    node.world,
                    "default",
                    SELF,
                    address -> Optional.of(SELF).filter(any -> address.equals("self:1")),
                    new Silence(),
                    new Silence(),
                    1),
                StampedList.configured(voters),
                voters));
    return new HostChanges(
        node.world.loop(),
        "self:1",
        List::of,
        Map.of("default", vote),
        Map.of(),
        () -> reload.apply(vote),
        () -> CompletableFuture.completedFuture(null));
  }

  @Test
  void aVoterCannotRetireAndARefusedReloadSaysWhy() {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site(new FakeService().with(feature(node, "self:1", "not YAML")));
      assertThat(site.postJson("/api/v1/retire", "").body()).contains("409", "is a voter");
      assertThat(site.postJson("/api/v1/rings/default/voters/reload", "").body())
          .contains("409", "not YAML");
    }
  }

  @Test
  void aReloadAnswersWithTheNewListAlthoughTheLoopTakesItUpLate() {
    try (LoneDaemon node = new LoneDaemon()) {
      Function<Vote, CompletionStage<String>> late =
          vote -> {
            CompletableFuture<String> done = new CompletableFuture<>();
            Runnable apply =
                () -> {
                  vote.configure(new VoterList(List.of("new:1")));
                  done.complete("");
                };
            node.world.loop().after(Duration.ofSeconds(1), apply);
            return done;
          };
      Site site = node.site(new FakeService().with(feature(node, "old:1", late)));

      assertThat(site.postJson("/api/v1/rings/default/voters/reload", "").body())
          .contains("\"configured\":[\"new:1\"]");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"add": ["a b"]}     | isn't HOST or HOST:PORT
          {"add": "10.0.0.1"}  | must be a list
          {"remove": [7]}      | must be a list
          {"force": "yes"}     | true or false
          {"replace": []}      | the lists add and remove
          """)
  @Tag("slow")
  void aMalformedChangeIsRefusedWithItsCause(String body, String cause) {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site(new FakeService().with(feature(node)));
      assertThat(site.postJson("/api/v1/rings/default/voters", body).body()).contains("400", cause);
    }
  }

  /** Neither the network nor the disk ever answers. */
  private static final class Silence implements Courier, VoteStore {
    @Override
    public void send(NodeLife to, String topic, byte[] message) {}

    @Override
    public void receive(String topic, Receiver receiver) {}

    @Override
    public void stopReceiving(String topic) {}

    @Override
    public CompletionStage<Optional<Saved>> load() {
      return new CompletableFuture<>();
    }

    @Override
    public CompletionStage<Void> save(Saved saved) {
      return new CompletableFuture<>();
    }
  }
}
