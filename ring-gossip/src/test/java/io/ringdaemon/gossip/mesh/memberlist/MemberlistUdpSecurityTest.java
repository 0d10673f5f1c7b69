package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.gossip.mesh.SharedKeysContract;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine.Packets;

/** Shared keys with packets over UDP. */
class MemberlistUdpSecurityTest extends SharedKeysContract {
  MemberlistUdpSecurityTest() {
    super((config, world, metrics, memory) ->
        MemberlistEngine.mesh(config, world, metrics, memory, Packets.UDP));
  }
}
