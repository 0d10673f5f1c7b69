package io.ringdaemon.daemon.disk;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ringdaemon.lifecycle.SavedInstance;
import io.ringdaemon.lifecycle.TokenStore;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * An instance's tokens and read-only flag in a file: dskit's form {@code {"tokens":[1,2,3]}}, with
 * fields that dskit ignores (docs/dev/formats.md). A file that is something else is put aside as
 * {@code .corrupt}, never overwritten.
 */
public final class TokensFile implements TokenStore {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  record Content(
      @JsonProperty(value = "tokens", required = true) List<Long> tokens,
      @JsonProperty("read_only") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean readOnly,
      @JsonProperty("read_only_updated_timestamp") @JsonInclude(JsonInclude.Include.NON_DEFAULT)
          long readOnlyUpdated,
      @JsonProperty("protocol_level") @JsonInclude(JsonInclude.Include.NON_DEFAULT) long level,
      @JsonProperty("settings") @JsonInclude(JsonInclude.Include.NON_NULL)
          @Nullable Map<String, String> settings) {
    Content {
      tokens = List.copyOf(tokens);
    }
  }

  private final DataDir dir;
  private final Path file;

  public TokensFile(DataDir dir, Path file) {
    this.dir = dir;
    this.file = file;
  }

  @Override
  public CompletionStage<Optional<SavedInstance>> load() {
    return dir.read(file)
        .thenCompose(text -> {
          try {
            return CompletableFuture.completedFuture(text.map(TokensFile::parse));
          } catch (RuntimeException corrupt) {
            return CompletableFuture.failedFuture(putAside());
          }
        });
  }

  static SavedInstance parse(String text) {
    try {
      Content content = JSON.readValue(text, Content.class);
      return new SavedInstance(
          Tokens.of(content.tokens().stream().mapToLong(Long::longValue).toArray()),
          new ReadOnly(content.readOnly(), content.readOnlyUpdated()),
          content.level(),
          Optional.ofNullable(content.settings()).map(Map::copyOf));
    } catch (JacksonException malformed) {
      throw new IllegalArgumentException(malformed);
    }
  }

  static String print(SavedInstance instance) {
    return JSON.writeValueAsString(
        new Content(
            instance.tokens().longs().boxed().toList(),
            instance.readOnly().on(),
            instance.readOnly().updated(),
            instance.protocolLevel(),
            instance.settings().map(TreeMap::new).orElse(null)));
  }

  private IOException putAside() {
    Path aside = file.resolveSibling(file.getFileName() + ".corrupt");
    try {
      Files.move(file, aside, StandardCopyOption.REPLACE_EXISTING);
      return new IOException(file + " was no list of tokens; it is kept as " + aside);
    } catch (IOException failed) {
      return new IOException(file + " is no list of tokens", failed);
    }
  }

  @Override
  public CompletionStage<Void> save(SavedInstance instance) {
    return dir.write(file, () -> print(instance));
  }
}
