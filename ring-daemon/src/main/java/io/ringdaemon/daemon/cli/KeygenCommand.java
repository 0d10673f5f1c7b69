package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import java.security.SecureRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * {@code keygen}: a new key for {@code memberlist.encryption_keys_file}, or a token for {@code
 * server.auth_file}. Asks no daemon.
 */
@Command(
    name = "keygen",
    description = {
      "Create a key for gossip, or a token for HTTP",
      "",
      "To encrypt gossip, store the key in a file on every node and set memberlist.encryption_keys_file."
          + " Only the daemon should be able to read that file. The output can also be used as a token"
          + " for HTTP."
    },
    sortOptions = false,
    footer = {
      "",
      "The file has one key per line. The first key encrypts, all of them decrypt. To replace a key",
      "without downtime, add the new key as the second line on every node, then move it to the first",
      "line, then remove the old key. Send SIGHUP to every daemon after each step.",
      "",
      "Examples:",
      "  ring-daemon keygen > gossip.keys && chmod 600 gossip.keys",
      "  ring-daemon keygen --bits=128 >> gossip.keys",
      "  ring-daemon keygen > token; echo \"operator token deploy $(cat token)\" >> http.auth",
      "",
      "Exit codes: 0 success, 2 wrong usage"
    })
final class KeygenCommand extends CliCommand {
  @Option(
      names = "--bits",
      paramLabel = "N",
      defaultValue = "256",
      description = "128, 192 or 256. Default: 256.")
  private int bits;

  @Override
  public Integer call() {
    if (bits != 128 && bits != 192 && bits != 256) {
      throw new ParameterException(
          commandLine(), "Invalid --bits " + bits + ": use 128, 192 or 256.");
    }
    out().println(KeyRing.generate(bits, new SecureRandom()));
    return ExitCode.OK;
  }
}
