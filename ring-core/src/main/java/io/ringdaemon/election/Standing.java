package io.ringdaemon.election;

/** Whether an instance may lead, and why not. {@link Standings} gives each instance one. */
enum Standing {
  READY("can lead"),

  /** It abstains, but has offered to lead if no instance is ready. */
  LAST_RESORT("stepped down or stood still lately, so it waits a while"),

  /** It leaves the lead to a steadier daemon, see {@link StallBudget}. */
  STALLING("keeps stalling, or did so lately, and another node can lead"),

  /** It led and then was unhealthy. That doesn't keep it from becoming the caretaker. */
  RECOVERING("was unhealthy lately, so it waits a while"),

  ON_PROBATION("stepped down or stood still lately, so it waits a while"),

  /** It should have taken the lock or kept it, and didn't. */
  SKIPPED("didn't take the lead, or didn't keep it"),

  RESIGNED("was asked to resign, so it waits a while"),

  ABSTAINING("says that it can't lead now; its own status tells why"),

  WITHOUT_VOTERS("has no leader_election.voters"),

  /** See {@link Election#bar}. */
  BARRED("runs a release that can't keep this ring's jobs");

  private final String reason;

  Standing(String reason) {
    this.reason = reason;
  }

  /** Continues a sentence that begins with the instance. */
  String reason() {
    return reason;
  }
}
