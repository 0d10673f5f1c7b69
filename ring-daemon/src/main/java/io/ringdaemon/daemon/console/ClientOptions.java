package io.ringdaemon.daemon.console;

import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The connection of a command that waits for a daemon that is restarting. {@code job} and {@code
 * lead} use {@link DaemonOptions} alone, because their leases decide how long they wait.
 */
public final class ClientOptions {
  private static final Duration MAX_TIMEOUT = Duration.ofHours(1);

  @Mixin private DaemonOptions daemon = new DaemonOptions();

  @Option(
      names = "--request-timeout",
      paramLabel = "DURATION",
      description =
          "How long to wait for an answer, and for a daemon that is restarting. Default:"
              + " $$RING_DAEMON_REQUEST_TIMEOUT, or 40s, 5s for a restart, and 3s if it answers nothing at all.")
  private Optional<String> timeout = DaemonOptions.variable("RING_DAEMON_REQUEST_TIMEOUT");

  public DaemonClient client(Ticker ticker) {
    return daemon.client(
        timeout
            .filter(text -> !text.isEmpty())
            .map(text -> Patience.of(duration(text)))
            .orElse(Patience.USUAL),
        ticker);
  }

  private static Duration duration(String text) {
    return GoDuration.parse(text)
        .filter(time -> time.compareTo(MAX_TIMEOUT) <= 0 && time.toMillis() > 0)
        .orElseThrow(() ->
            new CommandFailure(
                ExitCode.USAGE,
                "Invalid --request-timeout \"%s\": use a duration from 1ms to 1h, such as 30s."
                    .formatted(Printable.text(text))));
  }
}
