package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.model.Spread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KeyRouterTest {
  private final FakeRing ring = new FakeRing("cache", 2, Spread.HOSTS);
  private final List<String> calls = new ArrayList<>();
  private Registration me;
  private String mine;
  private String theirs;

  @BeforeEach
  void start() throws Exception {
    me = ring.registration("a").register();
    me.ready();
    ring.add("b");
    List<String> keys = IntStream.range(0, 100).mapToObj(i -> "user-" + i).toList();
    mine = keys.stream().filter(me::isMine).findFirst().orElseThrow();
    theirs = keys.stream().filter(key -> !me.isMine(key)).findFirst().orElseThrow();
  }

  @AfterEach
  void stop() {
    ring.close();
  }

  /** Throws {@code failure} at the first call. */
  private <E extends Exception> String failOnce(String where, E failure) throws E {
    calls.add(where);
    if (calls.size() == 1) {
      throw failure;
    }
    return where;
  }

  @Test
  void aCallGoesToTheOwner() throws Exception {
    assertThat(me.route(mine, () -> "here", owner -> owner.id())).isEqualTo("here");
    assertThat(me.route(theirs, () -> "here", owner -> owner.id())).isEqualTo("b");
  }

  @Test
  void aRefusedConnectionIsTriedAgainWithTheNextView() throws Exception {
    KeyRouter.Remote<String> gone =
        owner -> {
          ring.remove("b");
          throw new UncheckedIOException(new ConnectException("refused"));
        };
    assertThat(me.route(theirs, () -> "here", gone)).isEqualTo("here");
  }

  @Test
  void aProcessThatHasLeftSendsItsFormerKeysToOthers() throws Exception {
    me.leave();
    me.route(mine, () -> "here", owner -> failOnce(owner.id(), new NotOwnerException("409")));
    assertThat(calls).containsExactly("b", "b");
  }

  @Test
  void aRefusedKeyIsTriedAgainEvenWithoutANewView() throws Exception {
    me.route(theirs, () -> "here", owner -> failOnce("b", new NotOwnerException("409")));
    assertThat(calls).containsExactly("b", "b");
  }

  @Test
  void aCallThatMayHaveBeenExecutedIsRepeatedOnlyIfAsked() throws Exception {
    IOException late = new SocketTimeoutException("read timed out");
    assertThatThrownBy(() -> me.route(theirs, () -> "here", owner -> failOnce("b", late)))
        .isSameAs(late);
    calls.clear();
    IOException noDatabase = new ConnectException("refused");
    assertThatThrownBy(() -> me.route(mine, () -> failOnce("here", noDatabase), owner -> "b"))
        .isSameAs(noDatabase);
    calls.clear();
    assertThat(me.router().idempotent().route(theirs, () -> "here", owner -> failOnce("b", late)))
        .isEqualTo("b");
  }

  @Test
  void afterTheTimeoutTheErrorNamesKeyInstanceAndCause() {
    KeyRouter hasty = me.router().timeout(Duration.ZERO);
    assertThatThrownBy(() ->
            hasty.route(
                theirs, () -> "here", owner -> failOnce("b", new ConnectException("refused"))))
        .hasMessageContainingAll(theirs, "to b", "refused");
    ring.fail("a");
    ring.fail("b");
    assertThatThrownBy(() -> hasty.routeAll(mine, () -> {}, holder -> {}))
        .hasMessageContaining("failed by the test");
  }

  @Test
  void aWriteReachesEachHolderOnceAlsoOneThatReplacesAnother() throws Exception {
    me.routeAll(
        mine,
        () -> calls.add("a"),
        holder -> {
          if (holder.id().equals("b")) {
            ring.remove("b");
            ring.add("c");
            throw new NotOwnerException("409");
          }
          calls.add(holder.id());
        });
    assertThat(calls).containsExactly("a", "c");
  }
}
