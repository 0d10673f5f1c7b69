package io.ringdaemon.model;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * Where the replicas of a key lie in a ring of applications. The constants are ordered from narrow
 * to wide, and their ordinals are gossiped.
 */
public enum Spread {
  /** On different instances. */
  ANYWHERE,
  /** On different hosts. */
  HOSTS,
  /** In different zones. A host without a zone counts as a zone of its own. */
  ZONES;

  /** Empty for an unknown name. */
  public static Optional<Spread> named(String name) {
    return Arrays.stream(values()).filter(one -> one.toString().equals(name)).findFirst();
  }

  /** As in the API. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
