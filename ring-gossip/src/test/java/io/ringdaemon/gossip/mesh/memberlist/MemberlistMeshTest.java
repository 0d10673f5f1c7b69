package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.gossip.mesh.MeshContract;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine.Packets;

/** The contract of a mesh, with packets over TCP as in dskit. */
class MemberlistMeshTest extends MeshContract {
  MemberlistMeshTest() {
    super((config, world, metrics, memory) ->
        MemberlistEngine.mesh(config, world, metrics, memory, Packets.TCP));
  }
}
