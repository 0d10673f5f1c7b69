package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.ShorthandFlags;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SecondDaemonTest {
  private static String command(String gossip, String... sets) {
    DaemonConfig first =
        new ConfigSources(Optional.empty(), false, List.of(sets), ShorthandFlags.NONE)
            .resolve(Map.of());
    return SecondDaemon.command(
        first,
        HostPort.parse("127.0.0.1:7980").orElseThrow(),
        HostPort.parse(gossip).orElseThrow(),
        false);
  }

  @Test
  void onLoopbackItHasItsOwnNamePortsAndFiles() {
    assertThat(command("127.0.0.1:7946", "node_name=one"))
        .isEqualTo(
            "ring-daemon run --node-name=one-2 --data-dir=data-2 --bind=127.0.0.1:7947"
                + " --http=127.0.0.1:7981 --join=127.0.0.1:7946");
  }

  @Test
  void elsewhereItStartsOnAnotherHost() {
    assertThat(
            command(
                "10.0.0.5:7946",
                "memberlist.bind_addr=10.0.0.5",
                "memberlist.allow_insecure=true",
                "rings.api.num_tokens=1"))
        .startsWith("# on another host")
        .contains("--config.file=", "--set=memberlist.allow_insecure=true")
        .endsWith("--join=10.0.0.5:7946");
  }

  @Test
  void aServiceIsNotToldToRunOneByHand() {
    HostPort any = new HostPort("127.0.0.1", 1);

    assertThat(SecondDaemon.command(Defaults.CONFIG, any, any, true))
        .contains("ring-daemon init")
        .doesNotContain("ring-daemon run");
  }
}
