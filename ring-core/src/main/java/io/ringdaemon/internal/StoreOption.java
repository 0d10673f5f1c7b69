package io.ringdaemon.internal;

import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The options of a ring in etcd or Consul that take effect once all its daemons have them. Each
 * daemon announces its own in the {@code versions} of its instance. The numbers are part of a
 * format (docs/dev/formats.md).
 */
public enum StoreOption {
  HEALTH_FROM_MESH(1),
  JOBS_AS_ENTRIES(2);

  /** The component of {@code versions}: "stor" in ASCII. It is left out without options. */
  public static final long COMPONENT = 0x73746f72L;

  private final long bit;

  StoreOption(long bit) {
    this.bit = bit;
  }

  /** What a daemon with these options adds to its {@code versions}. */
  public static Map<Long, Long> announcement(Set<StoreOption> options) {
    return options.isEmpty()
        ? Map.of()
        : Map.of(COMPONENT, options.stream().mapToLong(option -> option.bit).sum());
  }

  public boolean isIn(Map<Long, Long> versions) {
    return (versions.getOrDefault(COMPONENT, 0L) & bit) != 0;
  }

  /** As in the configuration. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
