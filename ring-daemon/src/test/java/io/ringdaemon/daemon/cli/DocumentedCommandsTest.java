package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Generated;
import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.ShorthandFlags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands and configurations in the documentation are accepted as they are written there. */
final class DocumentedCommandsTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));

  /** At the beginning of a line of code, or in backticks, up to a comment or the next command. */
  private static final Pattern COMMAND =
      Pattern.compile("(?:^ {4}|`)(?:scripts/)?ring-daemon ([a-z][^`#|>&\n]*)", Pattern.MULTILINE);

  private static final Pattern CONFIGURATION =
      Pattern.compile("^```yaml\\n(.*?)^```", Pattern.MULTILINE | Pattern.DOTALL);
  private static final Pattern OURS =
      Pattern.compile("^(memberlist|rings|server|ha|partition_rings):", Pattern.MULTILINE);

  @TempDir Path folder;

  private static Map<Path, String> pages() throws IOException {
    Map<Path, String> pages = new java.util.TreeMap<>();
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      for (Path file : files.filter(one -> one.toString().endsWith(".md")).toList()) {
        pages.put(ROOT.relativize(file), Files.readString(file));
      }
    }
    pages.put(Path.of("README.md"), Files.readString(ROOT.resolve("README.md")));
    return pages;
  }

  @Test
  void everyCommandIsUnderstood() throws IOException {
    List<String> wrong = new ArrayList<>();
    int count = 0;
    for (Map.Entry<Path, String> page : pages().entrySet()) {
      Matcher commands = COMMAND.matcher(page.getValue());
      while (commands.find()) {
        count++;
        List<String> words = new ArrayList<>(List.of(commands.group(1).strip().split("\\s+")));
        words.replaceAll(word -> word.replaceAll("['\"]", ""));
        boolean two = words.get(0).equals("config") && words.size() > 1;
        words.add(two ? 2 : 1, "--help"); // reads all options, and does nothing
        Outcome outcome = Outcome.of(words.toArray(String[]::new));
        if (outcome.code() != 0) {
          wrong.add(page.getKey() + ": " + commands.group(1).strip() + ": " + outcome.err());
        }
      }
    }
    assertThat(wrong).isEmpty();
    assertThat(count).isGreaterThan(60);
  }

  @Test
  void everyConfigurationIsValid() throws IOException {
    List<String> wrong = new ArrayList<>();
    int count = 0;
    for (Map.Entry<Path, String> page : pages().entrySet()) {
      Matcher blocks = CONFIGURATION.matcher(page.getValue());
      while (blocks.find()) {
        if (OURS.matcher(blocks.group(1)).find()) {
          count++;
          Path file = Files.writeString(folder.resolve("ring.yaml"), blocks.group(1));
          try {
            var _ =
                new ConfigSources(Optional.of(file), false, List.of(), ShorthandFlags.NONE)
                    .resolve(Map.of());
          } catch (ConfigException e) {
            wrong.add(page.getKey() + ": " + e.getMessage());
          }
        }
      }
    }
    assertThat(wrong).isEmpty();
    assertThat(count).isGreaterThan(10);
  }

  @Test
  void theOverviewHasEveryCommand() throws IOException {
    Generated.assertTable(
        "docs/commands.md",
        Main.newCommandLine().getSubcommands().values().stream()
            .map(line -> line.getCommandSpec())
            .map(command ->
                "%s | `%s` | %s"
                    .formatted(
                        Main.headingBefore(command.name()),
                        command.name(),
                        command.usageMessage().description()[0])));
  }
}
