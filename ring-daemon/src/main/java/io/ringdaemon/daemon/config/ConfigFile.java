package io.ringdaemon.daemon.config;

import io.ringdaemon.gossip.text.UnicodeText;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/** A config file: YAML, at most 1 MiB. */
final class ConfigFile {
  private static final long MAX = 1 << 20;

  /** A no-break space that indents a line or follows a colon: it was copied from a page. */
  private static final Pattern SEPARATOR = Pattern.compile("(?m)(?<=^[ \u00A0-]{0,99}|:)\u00A0");

  private ConfigFile() {}

  static Layer read(Path file, boolean expandEnv, Map<String, String> environment) {
    String text = text(file);
    return expandEnv
        ? EnvExpansion.read(file.toString(), text, environment)
        : YamlSource.read(file.toString(), text);
  }

  private static String text(Path file) {
    try {
      if (Files.isDirectory(file)) {
        throw new ConfigException(file + ": expected a file, this is a directory");
      }
      if (Files.size(file) > MAX) {
        throw new ConfigException(file + ": expected at most 1 MiB");
      }
      return SEPARATOR.matcher(UnicodeText.of(Files.readAllBytes(file))).replaceAll(" ");
    } catch (NoSuchFileException absent) {
      throw new ConfigException(file + ": no such config file");
    } catch (AccessDeniedException denied) {
      throw new ConfigException(file + ": may not be read: permission denied");
    } catch (UnicodeText.NotTextException notText) {
      throw new ConfigException(file + ": " + notText.getMessage());
    } catch (IOException unreadable) {
      throw new ConfigException(file + ": can't be read: " + unreadable.getMessage());
    }
  }
}
