package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.MeshProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The broken paths of one node, for operators. Nodes are given by their names.
 *
 * @param relays the relay of each member that has one, by the member's address
 * @param sent by relay, the members to which this node sends through it
 * @param received by relay, the members that only send to this node through it
 * @param unreached the members that answer other peers, but get no messages from this node
 */
record DetourReport(
    Map<String, String> relays,
    Map<String, Set<String>> sent,
    Map<String, Set<String>> received,
    Set<String> unreached) {
  static final DetourReport NONE = new DetourReport(Map.of(), Map.of(), Map.of(), Set.of());

  private static final int MAX_NAMES = 5;
  private static final String ADVICE = "Check the firewalls and routes between them";

  List<MeshProblem> problems() {
    List<MeshProblem> found = new ArrayList<>();
    sent.forEach((relay, members) ->
        found.add(
            MeshProblem.detour(
                "this node can't connect to %s, so its messages go through %s"
                    .formatted(names(members), relay))));
    received.forEach((relay, members) ->
        found.add(
            MeshProblem.detour(
                "%s can't connect to this node, so messages to it go through %s"
                    .formatted(names(members), relay))));
    if (!unreached.isEmpty()) {
      found.add(
          MeshProblem.failing(
              ("this node can't connect to %s, and no peer can relay its messages. Jobs, pools and locks"
                      + " fail here while one of them leads. %s")
                  .formatted(names(unreached), ADVICE)));
    }
    return found;
  }

  static String names(Set<String> members) {
    String first = members.stream().limit(MAX_NAMES).collect(Collectors.joining(", "));
    int more = members.size() - MAX_NAMES;
    return more > 0 ? first + " and " + more + " more" : first;
  }
}
