package io.ringdaemon.client;

import io.ringdaemon.client.ClientViews.Latest;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.TokenRanges;
import java.util.List;

/**
 * What has changed for this process since its {@link HandoverListener} last returned. {@link
 * #gained}, {@link #peers} and {@link #ring} belong to one view. {@link #lost} and {@link #holders}
 * use the latest view at each call, because the ring can change again while data is copied.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class Handover {
  private final ClientViews views;
  private final OwnKeys own;
  private final Latest view;
  private final TokenRanges gained;

  Handover(ClientViews views, OwnKeys own, Latest view, TokenRanges gained) {
    this.views = views;
    this.own = own;
    this.view = view;
    this.gained = gained;
  }

  /**
   * The ranges that this process holds now, and didn't hold before. In the first call these are all
   * that it holds. Send their {@link TokenRanges#text} to the peers, which select the keys with
   * {@code TokenRanges.parse(text).contains(ring.tokenOf(key))}.
   */
  public TokenRanges gained() {
    return gained;
  }

  /** All other healthy instances, in any state. Each of them may have keys of gained ranges. */
  public List<Instance> peers() {
    return ring().instances().stream()
        .filter(one -> one.health().healthy() && !own.isOwn(view, one))
        .toList();
  }

  /** The view that this change leads to. */
  public Ring ring() {
    return view.ring();
  }

  /** Whether this process isn't among the holders of {@code key} now. */
  public boolean lost(String key) {
    return !own.isHolder(views.latest(), key);
  }

  /** The instances that store {@code key} now. If there are none, keep the key. */
  public List<Instance> holders(String key) {
    return views.latest().holders(key);
  }
}
