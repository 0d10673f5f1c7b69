package io.ringdaemon.web.page;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Style sheet, scripts and icon, each read at its first use. Their addresses change with their
 * content.
 */
public final class Assets {
  /** A file and its media type. */
  public record Asset(String type, String text) {}

  private record Source(String type, String resource) {}

  private static final String SCRIPT = "text/javascript; charset=utf-8";
  private static final Map<String, Source> SOURCES =
      Map.of(
          "style.css", new Source("text/css; charset=utf-8", "assets/style.css"),
          "live.js", new Source(SCRIPT, "assets/live.js"),
          "morph.js", new Source(SCRIPT, "assets/morph.js"),
          "steady.js", new Source(SCRIPT, "assets/steady.js"),
          "search.js", new Source(SCRIPT, "assets/search.js"),
          "lunr.js", new Source(SCRIPT, "/META-INF/resources/webjars/lunr/2.3.9/lunr.min.js"),
          "icon.svg", new Source("image/svg+xml", "assets/icon.svg"));
  static final Assets INSTANCE = new Assets();

  private final Map<Source, Asset> files = new ConcurrentHashMap<>();

  private Assets() {}

  public Optional<Asset> named(String name) {
    return Optional.ofNullable(SOURCES.get(name))
        .map(source -> files.computeIfAbsent(source, Assets::read));
  }

  /** Its address: a browser may keep for ever what it got from there. */
  public String href(String name) {
    return "/assets/%s?v=%08x".formatted(name, named(name).hashCode());
  }

  private static Asset read(Source source) {
    try (InputStream in = Assets.class.getResourceAsStream(source.resource())) {
      if (in == null) {
        throw new IllegalStateException("the class path lacks " + source.resource());
      }
      return new Asset(source.type(), new String(in.readAllBytes(), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
