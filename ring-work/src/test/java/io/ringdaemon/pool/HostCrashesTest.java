package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.PoolHost;
import io.ringdaemon.proto.PoolSettings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Twelve items on three programs, each of which is restarted when it dies. A step is a second. */
class HostCrashesTest {
  private static final class Program {
    private final String name;
    private final String host;
    private int life;
    private int doomedFor; // seconds

    private Program(String name, String host) {
      this.name = name;
      this.host = host;
    }

    private String id() {
      return name + life;
    }
  }

  private final List<Program> programs = new ArrayList<>();
  private final Set<String> everFailing = new HashSet<>();
  private ModelPool model;
  private boolean quickFailover;
  private int secondsToDie = 5;
  private BiPredicate<String, String> kills = (program, item) -> program.equals("c");

  private void start(String hosts, PoolSettings.Builder settings) {
    model = new ModelPool(1, ModelPool.items(12, i -> 1), settings);
    model.lease = 17_000;
    for (int i = 0; i < 3; i++) {
      programs.add(new Program(ModelPool.zone(i), hosts.split(" ", -1)[i]));
      restart(programs.get(i));
    }
    model.settle(60);
  }

  private void restart(Program program) {
    program.life++;
    program.doomedFor = 0;
    model.join(program.id(), program.host, program.name, ModelPool.NO_MAX);
  }

  private Set<String> itemsOf(Program program) {
    return model.pool().grantsOf(program.id()).keySet();
  }

  /** Returns the share of the time in which the items ran. */
  private double run(int seconds) {
    int running = 0;
    for (int second = 0; second < seconds; second++) {
      model.pass(1);
      model.settle();
      everFailing.addAll(model.pool().failing());
      for (Program program : programs) {
        running += itemsOf(program).size();
        if (itemsOf(program).stream().anyMatch(item -> kills.test(program.name, item))
            && ++program.doomedFor >= secondsToDie) {
          kill(program);
        }
      }
    }
    return running / 12.0 / seconds;
  }

  private void kill(Program program) {
    model.silent.add(program.id());
    if (quickFailover) {
      model.crash(program.id());
      model.step();
    }
    restart(program);
  }

  private List<String> named() {
    return model.pool().crashingHosts();
  }

  @ParameterizedTest
  @CsvSource({
    "x y z, false, 5, 0, ''",
    "x y z, false, 1, 0, ''",
    "x y z, false, 30, 0, ''",
    "x y z, false, 5, 30000, ''",
    "x y z, false, 2, 0, zone",
    "x y z, true, 2, 0, zone",
    "x y z, true, 5, 0, ''",
    "x z z, false, 5, 0, ''",
    "z z z, false, 5, 0, ''"
  })
  @Tag("slow")
  void theHostIsNamedAndNoItemIsBlamed(
      String hosts, boolean quick, int seconds, long delay, String zones) {
    start(hosts, PoolSettings.newBuilder().setJoinDelay(delay).setZoneColumn(zones));
    quickFailover = quick;
    secondsToDie = seconds;
    assertThat(run(600)).isGreaterThan(0.95);
    model.newLeader();
    assertThat(run(100)).isGreaterThan(0.9);
    assertThat(named()).containsExactly("z");
    assertThat(everFailing).isEmpty();
    assertThat(programs).extracting(it -> itemsOf(it).size()).containsExactly(6, 6, 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRepairedHostGetsItsShareAndAfterARestartAtOnce(boolean isRestarted) {
    start("x y z", PoolSettings.newBuilder());
    run(60);
    kills = (program, item) -> false;
    if (isRestarted) {
      model.leave(programs.get(2).id());
      restart(programs.get(2));
    }
    run(isRestarted ? 1 : 180);
    assertThat(named()).isEmpty();
    assertThat(model.loads().values()).containsOnly(4.0);
  }

  @ParameterizedTest
  @CsvSource({"x y z, false", "x y z, true", "z z z, false", "z z z, true"})
  void anItemThatKillsItsWorkersIsFoundAndClearsTheHosts(String hosts, boolean quick) {
    start(hosts, PoolSettings.newBuilder());
    quickFailover = quick;
    kills = (program, item) -> item.equals("item-7");
    run(600);
    assertThat(model.pool().failing()).containsExactly("item-7");
    assertThat(model.pool().history("item-7").stage()).isEqualTo(Suspicion.BLAMED);
    assertThat(named()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"x y z", "z z z"})
  void afterABadDeployEverywhereNoItemWaitsForAHost(String hosts) {
    start(hosts, PoolSettings.newBuilder());
    kills = (program, item) -> true;
    run(60);
    assertThat(named()).contains("z");
    kills = (program, item) -> false;
    run(20);
    assertThat(run(200)).isEqualTo(1);
    assertThat(named()).isEmpty();
    assertThat(model.loads().values()).containsOnly(4.0);
  }

  @Test
  void aHostThatFailsWithAllItsWorkersHasOneCrash() {
    start("z z z", PoolSettings.newBuilder());
    kills = (program, item) -> false;
    programs.forEach(this::kill);
    run(30);
    assertThat(model.pool().record().getHostsList())
        .extracting(PoolHost::getCrashes)
        .containsExactly(1);
  }
}
