package io.ringdaemon.daemon.config;

import java.net.URL;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One list of scrape targets.
 *
 * @param ring empty: the first one
 * @param key what decides the owner: {@code address}, {@code host} or {@code label:NAME}
 */
public record TargetsConfig(String ring, List<String> files, List<String> urls, String key)
    implements FeatureConfig {
  private static final String LABEL = "label:";
  private static final Pattern FILE = Pattern.compile("(?i)([^*]*/)?[^/]*\\.(json|ya?ml)");
  private static final Pattern URL = Pattern.compile("https?://[^\\s/?#@]+([/?]\\S*)?");
  private static final Pattern HOST = Pattern.compile("(?:\\w+://)?(\\[[^]]*]|[^:/?]*)");

  public TargetsConfig {
    files = List.copyOf(files);
    urls = List.copyOf(urls);
    files.forEach(file ->
        InvalidSetting.unless(
            FILE.matcher(file).matches(),
            "files",
            file,
            "files that end in .json, .yml or .yaml, with * only in the last part"));
    urls.forEach(url ->
        InvalidSetting.unless(
            URL.matcher(url).matches(),
            "urls",
            url,
            "http://HOST… or https://HOST…, without a password"));
    InvalidSetting.unless(
        key.matches("address|host|label:\\S+"), "key", key, "address, host or label:NAME");
  }

  /** A target without the label is placed by its address. */
  public String keyOf(String address, Map<String, String> labels) {
    Matcher host = HOST.matcher(address);
    String found =
        key.startsWith(LABEL)
            ? labels.get(key.substring(LABEL.length()))
            : key.equals("host") && host.lookingAt() ? host.group(1) : address;
    return found == null || found.isEmpty() ? address : found;
  }

  public String ringIn(DaemonConfig whole) {
    return ring.isEmpty() ? whole.rings().keySet().stream().findFirst().orElse("") : ring;
  }

  private String path(DaemonConfig whole) {
    return "targets."
        + whole.targets().entrySet().stream()
            .filter(it -> it.getValue().equals(this))
            .findFirst()
            .orElseThrow()
            .getKey();
  }

  @Override
  public boolean enabled() {
    return true;
  }

  @Override
  public void check(DaemonConfig whole, List<String> problems) {
    if (!whole.rings().containsKey(ringIn(whole))) {
      problems.add(path(whole) + ".ring: expected the name of a configured ring");
    }
    if (files.isEmpty() && urls.isEmpty()) {
      problems.add(path(whole) + ": name files or urls with the targets");
    }
  }
}
