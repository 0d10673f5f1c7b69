package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.gossip.mesh.MeshContract;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine.Packets;

/** The contract of a mesh, with packets over UDP as in Serf. */
class MemberlistUdpMeshTest extends MeshContract {
  MemberlistUdpMeshTest() {
    super((config, world, metrics, memory) ->
        MemberlistEngine.mesh(config, world, metrics, memory, Packets.UDP));
  }
}
