package io.ringdaemon.election;

/**
 * Why this node can't lead now.
 *
 * @param text the reason as readable text
 */
public record Obstacle(Kind kind, String text) {
  /** The kinds of reasons. */
  public enum Kind {
    /** The stored epoch can't be read. Somebody must repair the file. */
    EPOCH_UNREADABLE("Fix data_dir."),
    /** An epoch can't be written to disk. */
    EPOCH_UNWRITABLE("Fix data_dir."),
    /** Its clock differs by half a day or more from the time of its peers. */
    CLOCK_WRONG("Set the clock of this host."),
    /** It may not belong to its cluster, which may have a leader. */
    CLUSTER_NOT_FOUND(
        "Correct its seeds, cluster label, keys or certificates. If it is the first node of a new"
            + " cluster, start it once with --bootstrap."),
    /** The package is installed, but the host isn't in a cluster yet. */
    NOT_SET_UP("Set it up."),
    /** The store did not accept its last heartbeat. */
    HEARTBEAT_REFUSED(""),
    /** It sees fewer instances than {@code min_visible}. */
    TOO_FEW_VISIBLE(""),
    /** It stepped down, was paused or was unhealthy recently. */
    ON_PROBATION(""),
    /** It was asked to resign, and nobody else has led since. */
    RESIGNED(""),
    /** The last leader stopped answering less than {@code take_over_delay} ago. */
    TAKE_OVER_DELAY(""),
    /** Another node still holds the store's lock. */
    LOCK_ELSEWHERE(""),
    /** Most voters don't answer, or don't vote. */
    NO_MAJORITY(""),
    /** In the election of an application: something keeps this host's candidate from leading. */
    CANDIDATE(""),
    /** It reaches the store, but not most other daemons, and one that does can lead. */
    CUT_OFF(""),
    /** It stands still again and again, and a steadier node can lead. */
    STALLING("");

    private final String remedy;

    Kind(String remedy) {
      this.remedy = remedy;
    }
  }

  /** Whether it persists until somebody repairs this node. */
  public boolean needsRepair() {
    return !kind.remedy.isEmpty();
  }

  /** What somebody must do, as a sentence; empty if it ends by itself. */
  public String remedy() {
    return kind.remedy;
  }
}
