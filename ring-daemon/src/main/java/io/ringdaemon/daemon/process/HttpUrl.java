package io.ringdaemon.daemon.process;

import java.net.URI;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A URL that {@link HttpCall} can request.
 *
 * <p>With http, the host's name may have an underscore, as in Docker Compose. {@link URI} finds no
 * host in such a URL, and Java accepts no certificate for such a name.
 *
 * @param port negative if the URL has none
 */
public record HttpUrl(URI uri, String host, int port) {
  private static final Pattern AUTHORITY = Pattern.compile("([\\w.-]*_[\\w.-]*)(?::(\\d{1,5}))?");

  /** Throws {@code IllegalArgumentException} if it is another kind of URL. */
  public static HttpUrl of(URI uri) {
    boolean plain = "http".equalsIgnoreCase(uri.getScheme());
    if (uri.getHost() != null && (plain || "https".equalsIgnoreCase(uri.getScheme()))) {
      return new HttpUrl(uri, uri.getHost(), uri.getPort());
    }
    Matcher parts = AUTHORITY.matcher(String.valueOf(uri.getRawAuthority()));
    if (!plain || !parts.matches()) {
      throw new IllegalArgumentException("not an http or https URL with a host");
    }
    return new HttpUrl(
        uri, parts.group(1), parts.group(2) == null ? -1 : Integer.parseInt(parts.group(2)));
  }

  /** Java's client refuses such a URL, so the request must go to an address of the host. */
  public boolean hasUnderscore() {
    return uri.getHost() == null;
  }
}
