package io.ringdaemon.ring;

import java.util.List;

/** A key, or the whole ring, has not enough healthy instances or zones for a quorum. */
public final class TooFewHealthyInstancesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int needed;
  private final int found;
  private final transient List<String> unhealthy;

  public TooFewHealthyInstancesException(int needed, int found, List<String> unhealthy) {
    this("instances", needed, found, unhealthy);
  }

  private TooFewHealthyInstancesException(
      String what, int needed, int found, List<String> unhealthy) {
    super(
        "Not enough healthy %s: %d found, %d needed.%s"
            .formatted(
                what,
                found,
                needed,
                unhealthy.isEmpty() ? "" : " Unhealthy: " + String.join(", ", unhealthy) + "."));
    this.needed = needed;
    this.found = found;
    this.unhealthy = List.copyOf(unhealthy);
  }

  /** For a quorum of zones. {@code unhealthy} still lists instances. */
  static TooFewHealthyInstancesException zones(int needed, int found, List<String> unhealthy) {
    return new TooFewHealthyInstancesException("zones", needed, found, unhealthy);
  }

  /** How many healthy ones a quorum takes; zones, where those count. */
  public int needed() {
    return needed;
  }

  public int found() {
    return found;
  }

  /** Ids of the instances that can't serve. */
  public List<String> unhealthy() {
    return unhealthy;
  }
}
