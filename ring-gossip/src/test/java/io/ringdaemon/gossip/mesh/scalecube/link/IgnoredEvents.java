package io.ringdaemon.gossip.mesh.scalecube.link;

import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.Refusal;

/** Ignores the events that a test doesn't override. */
public interface IgnoredEvents extends Links.Events {
  @Override
  default long expectedAt(String address) {
    return 0;
  }

  @Override
  default void opened(Link link, Hello peer) {}

  @Override
  default void frame(Link link, Hello peer, Frame frame) {}

  @Override
  default void connectionLost(String address) {}

  @Override
  default void unreachable(String address, Wire.Unreachable why) {}

  @Override
  default void refused(String address, String how, Refusal refusal) {}

  @Override
  default void connectedToSelf(String address) {}
}
