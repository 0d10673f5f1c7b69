package io.ringdaemon.web.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.EventStream;
import io.ringdaemon.web.http.EventStream.EncodedEvent;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Following a ring: first all of it, then what changes. */
final class RingStreamTest {
  private static final Map<String, String> STREAM = Map.of("accept", "text/event-stream");

  private final FakeService service =
      new FakeService().with(Views.ring("a:ACTIVE:10 b:ACTIVE:20,30"), "a");
  private final Site site = new Site(service);

  /** A client that reads when it is told to. */
  private static final class Client implements EventStream.Sink {
    private final List<EncodedEvent> read = new ArrayList<>();
    private Optional<Supplier<Optional<EncodedEvent>>> waiting = Optional.empty();
    private boolean ended;

    @Override
    public void send(EventStream.Event event) {
      throw new AssertionError("only the latest state is sent");
    }

    @Override
    public void sendLatest(Supplier<Optional<EncodedEvent>> next) {
      waiting = Optional.of(next);
    }

    @Override
    public void end() {
      ended = true;
    }

    private String read() {
      Optional<EncodedEvent> event = waiting.flatMap(Supplier::get);
      waiting = Optional.empty();
      event.ifPresent(read::add);
      return event.map(one -> one.event().name() + " " + one.event().data()).orElse("");
    }
  }

  private Client follow(String query) {
    Response response =
        site.begin("GET", "/api/v1/rings/default" + query, STREAM, "").toCompletableFuture().join();
    Client client = new Client();
    ((EventStream) response.body()).open(client);
    return client;
  }

  @Test
  void aClientGetsTheRingAndThenOnlyWhatChanges() {
    Client client = follow("?tokens=true");
    assertThat(client.read())
        .startsWith("ring {\"ring\":\"default\"")
        .contains("\"replicationFactor\":3", "\"tokens\":[10]", "\"tokens\":[20,30]");

    service.with(Views.ring("a:ACTIVE:10::dead b:ACTIVE:20,30"), "b");
    assertThat(client.read())
        .startsWith("change {")
        .contains("\"leaderId\":\"b\",\"epoch\":7,\"instances\":[{\"id\":\"a\"")
        .contains("\"status\":\"down\"", "\"removed\":[]")
        .doesNotContain("\"id\":\"b\"", "\"tokens\"");

    service.with(Views.ring("b:ACTIVE:20,40 c:PENDING"), "b");
    assertThat(client.read()).contains("\"tokens\":[20,40]", "\"id\":\"c\"", "\"removed\":[\"a\"]");
  }

  @Test
  void aClientThatReadsSlowlyGetsSeveralChangesAsOne() {
    Client client = follow("?tokens=true");
    client.read();
    service.with(Views.ring("a:LEAVING:10 b:ACTIVE:20,30"), "a");
    service.with(Views.ring("a:LEAVING:10 b:ACTIVE:20,30 c:ACTIVE:40"), "a");
    service.with(Views.ring("b:ACTIVE:20,30 c:ACTIVE:40"), "a");

    assertThat(client.read())
        .contains("\"instances\":[{\"id\":\"c\"", "\"removed\":[\"a\"]")
        .doesNotContain("\"id\":\"b\"");
  }

  @Test
  void anEventIsEncodedOnceForAllClients() {
    Client one = follow("?tokens=true");
    Client other = follow("?tokens=true");
    one.read();
    other.read();
    service.with(Views.ring("a:LEAVING:10 b:ACTIVE:20,30"), "a");
    one.read();
    other.read();

    assertThat(one.read).hasSize(2);
    assertThat(one.read.get(0)).isSameAs(other.read.get(0));
    assertThat(one.read.get(1)).isSameAs(other.read.get(1));
  }

  @Test
  void nothingIsSentIfNothingHasChanged() {
    Client client = follow("");
    assertThat(client.read()).doesNotContain("\"tokens\"");
    service.with(Views.ring("a:ACTIVE:10 b:ACTIVE:20,30"), "a");

    assertThat(client.read()).isEmpty();
  }

  @Test
  void aNewLeaderOfAnUnchangedRingIsSent() {
    Client client = follow("");
    client.read();

    service.with(service.view("default").orElseThrow(), "b");

    assertThat(client.read()).startsWith("change {").contains("\"leaderId\":\"b\"");
  }

  @Test
  void theStreamEndsInsteadOfSendingARingWithAnotherHashOfKeys() {
    Client client = follow("?tokens=true");
    client.read();
    service.with(Views.mixed(Views.ring("a:ACTIVE:10")), "a");
    assertThat(client.read()).isEmpty();
    assertThat(client.ended).isTrue();
  }

  @Test
  void aRingThatIsNotLoadedYetIsNotSent() {
    service.loading = true;

    assertThat(site.ask("GET", "/api/v1/rings/default", STREAM, "").status()).isEqualTo(503);
  }
}
