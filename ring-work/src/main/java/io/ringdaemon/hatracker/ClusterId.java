package io.ringdaemon.hatracker;

/**
 * A group of Prometheus servers that send the same samples. In stores its name is {@code
 * TENANT/CLUSTER}, as in Cortex and Mimir.
 */
public record ClusterId(String tenant, String cluster) {
  /** The longest name of a tenant, a cluster and a replica. */
  public static final int MAX_TENANT = 150;

  public static final int MAX_NAME = 256;

  public ClusterId {
    if (!isTenant(tenant) || !isName(cluster)) {
      throw new IllegalArgumentException(
          "a tenant has 1 to %d characters and no slash, a cluster 1 to %d, not %d and %d"
              .formatted(MAX_TENANT, MAX_NAME, tenant.length(), cluster.length()));
    }
  }

  /** Whether a tenant can have this name. */
  public static boolean isTenant(String name) {
    return !name.isEmpty() && name.length() <= MAX_TENANT && name.indexOf('/') < 0;
  }

  /** Whether a cluster or a replica can have this name. */
  public static boolean isName(String name) {
    return !name.isEmpty() && name.length() <= MAX_NAME;
  }

  /** The name in stores. */
  public String key() {
    return key(tenant, cluster);
  }

  static String key(String tenant, String cluster) {
    return tenant + '/' + cluster;
  }

  /** Whether {@link #parse} accepts this. */
  static boolean isKey(String key) {
    int slash = key.indexOf('/');
    return slash > 0 && isTenant(key.substring(0, slash)) && isName(key.substring(slash + 1));
  }

  /** Reads a {@link #key}; fails with {@link IllegalArgumentException} if it is none. */
  public static ClusterId parse(String key) {
    int slash = Math.max(0, key.indexOf('/'));
    return new ClusterId(key.substring(0, slash), key.substring(Math.min(key.length(), slash + 1)));
  }
}
