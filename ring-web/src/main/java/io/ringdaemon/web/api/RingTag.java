package io.ringdaemon.web.api;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.RingStatus;

/**
 * A ring's {@code ETag}: its version, and, if an instance is unhealthy or the leader does not own
 * the lowest token, a plus sign and a hash of that. So {@code If-None-Match} also detects a
 * failure, which changes no entry. {@code If-Match} compares the version alone.
 */
final class RingTag {
  private RingTag() {}

  static String of(RingStatus status) {
    Ring ring = status.ring();
    StringBuilder seen = new StringBuilder();
    for (Instance one : ring.instances()) {
      one.health().reason().ifPresent(why -> seen.append(one.id()).append('\0').append(why));
    }
    if (status.leadership().isPresent()
        && !status.leaderId().equals(status.leadership().get().lowestTokenOwner())) {
      seen.append('\0').append(status.leaderId().orElse(""));
    }
    if (ring.options().isOfApplications()) { // its leader doesn't follow from its tokens
      status.leader().ifPresent(leader -> seen.append('\0').append(leader.epoch()));
    }
    String suffix = seen.isEmpty() ? "" : "+%08x".formatted(seen.toString().hashCode());
    return '"' + ring.version() + suffix + '"';
  }

  /** The version in a tag without its quotes. */
  static String version(String tag) {
    int plus = tag.indexOf('+');
    return plus < 0 ? tag : tag.substring(0, plus);
  }
}
