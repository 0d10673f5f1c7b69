package io.ringdaemon.gossip.mesh.peers;

/**
 * What keeps clusters in one network apart.
 *
 * @param verified false while the label is being changed
 */
public record ClusterLabel(String text, boolean verified) {
  public boolean accepts(String other) {
    return !verified || text.equals(other);
  }
}
