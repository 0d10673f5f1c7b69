package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.disk.AtomicFile;
import io.ringdaemon.gossip.text.UnicodeText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Replaces one list in a configuration file. Its other text, owner and permissions stay. */
public final class ConfigEdit {
  private final Path file;
  private final String before;

  private ConfigEdit(Path file, String before) {
    this.file = file;
    this.before = before;
  }

  /**
   * Fails with a {@link ConfigException} if the file has neither a list nor {@code auto} at this
   * path.
   */
  public static ConfigEdit setList(Path file, List<String> path, List<String> values)
      throws IOException {
    ConfigEdit edit = new ConfigEdit(file.toRealPath(), UnicodeText.of(Files.readAllBytes(file)));
    edit.write(withList(file.toString(), edit.before, path, values));
    return edit;
  }

  /** Puts the earlier text back. */
  public void undo() throws IOException {
    write(before);
  }

  static String withList(String name, String text, List<String> path, List<String> values) {
    JsonPointer pointer = JsonPointer.empty();
    for (String key : path) {
      pointer = pointer.appendProperty(key);
    }
    ObjectNode expected = YamlSource.read(name, text).options();
    JsonNode old = expected.at(pointer);
    if (!old.isArray() && !(old.isString() && ConfigMapper.isAuto(old.stringValue()))) {
      throw new ConfigException(name + " has no list " + String.join(".", path));
    }
    ArrayNode list = ((ObjectNode) expected.at(pointer.head())).putArray(path.getLast());
    values.forEach(list::add);
    String edited = replace(text, pointer, list.toString().replace("\",\"", "\", \""));
    if (!YamlSource.read(name, edited).options().equals(expected)) {
      throw new ConfigException(name + ": can't find the end of " + String.join(".", path));
    }
    return edited;
  }

  private static String replace(String text, JsonPointer pointer, String list) {
    try (JsonParser in = YamlSource.parser(text)) {
      while (in.nextToken() != null
          && !(in.hasToken(JsonToken.PROPERTY_NAME)
              && in.streamReadContext().pathAsPointer().equals(pointer))) {}
      int colon = text.indexOf(':', index(text, in.currentLocation()));
      in.nextToken();
      int start = index(text, in.currentTokenLocation());
      if (in.currentToken().isScalarValue()) {
        return text.substring(0, start) + list + text.substring(index(text, in.currentLocation()));
      }
      int end = start;
      while (in.nextToken() != null && !in.hasToken(JsonToken.END_ARRAY)) {
        end = index(text, in.currentLocation());
      }
      return text.startsWith("[", start)
          ? text.substring(0, start) + list + text.substring(index(text, in.currentLocation()))
          : text.substring(0, colon + 1) + " " + list + text.substring(end);
    }
  }

  /** The parser counts code points. */
  private static int index(String text, TokenStreamLocation location) {
    return text.offsetByCodePoints(0, (int) location.getCharOffset());
  }

  /** A daemon that starts meanwhile, or after a crash, reads either the old text or the new one. */
  private void write(String text) throws IOException {
    PosixFileAttributes old = Files.readAttributes(file, PosixFileAttributes.class);
    Path next = Files.createTempFile(file.getParent(), "." + file.getFileName(), ".new");
    AtomicFile.replace(
        file,
        next,
        text.getBytes(StandardCharsets.UTF_8),
        written -> {
          var attributes = Files.getFileAttributeView(written, PosixFileAttributeView.class);
          attributes.setOwner(old.owner());
          attributes.setGroup(old.group());
          attributes.setPermissions(old.permissions());
        });
  }
}
