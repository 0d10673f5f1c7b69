package io.ringdaemon.model;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * Where the replicas of a key lie in a ring of applications. The constants are ordered from narrow
 * to wide.
 */
public enum Spread {
  /** On different instances. */
  ANYWHERE(0),
  /** On different hosts. */
  HOSTS(1),
  /** In different zones. A host without a zone counts as a zone of its own. */
  ZONES(2);

  /** As in the entries of a ring. */
  final int number;

  Spread(int number) {
    this.number = number;
  }

  static Optional<Spread> numbered(int number) {
    return Arrays.stream(values()).filter(one -> one.number == number).findFirst();
  }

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
