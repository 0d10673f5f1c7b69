package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.gossip.mesh.wire.Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/** The daemon of a host that is set up, whether or not it runs. */
record LocalDaemon(DaemonConfig config) {
  /** A node. {@code state} as in {@code ring-daemon members}. */
  record Member(String name, Address address, String state) {
    boolean hasLeft() {
      return state.equals("left");
    }

    @Override
    public String toString() {
      return name + " (" + address + ")";
    }
  }

  /** Empty if it doesn't run. */
  Optional<Greetings.Reply> greet() {
    Address bound = address(config.memberlist().bindAddr());
    return Greetings.with(
        bound.dialable() ? bound : Address.of(InetAddress.getLoopbackAddress(), bound.port()));
  }

  /** Where other hosts reach it; the wildcard address if the daemon chooses that. */
  Address advertised() {
    String given = config.memberlist().advertiseAddr();
    return address(given.isEmpty() ? config.memberlist().bindAddr() : given);
  }

  private Address address(String host) {
    return HostAddresses.lookUp(host, config.memberlist().bindPort()).stream()
        .findFirst()
        .orElseThrow(
            () -> new CommandFailure(ExitCode.NO, "Unknown host \"" + host + "\" in memberlist."));
  }

  boolean accepts(String token) {
    try {
      return client(token).raw("/version").status() == 200;
    } catch (CommandFailure unanswered) {
      return false; // it delays its answer to a token that it doesn't know
    }
  }

  private DaemonClient client(String token) {
    return DaemonOptions.local(config.server().httpListenPort(), token);
  }

  /** The latest process of each other name. */
  List<Member> peers(String token) {
    Map<String, Member> all = members(token);
    all.remove(config.nodeName());
    return List.copyOf(all.values());
  }

  /** The address that the running daemon has told its peers. */
  Address runningAddress(String token) {
    Member self = members(token).get(config.nodeName());
    return self == null ? advertised() : self.address();
  }

  private Map<String, Member> members(String token) {
    Map<String, Member> latest = new TreeMap<>();
    for (JsonNode member : client(token).get("/api/v1/members").orFail().body().path("members")) {
      String name = Table.field(member, "name");
      Address.canonical(Table.field(member, "address"))
          .map(address -> new Member(name, address, Table.field(member, "status")))
          .ifPresent(found ->
              latest.merge(name, found, (old, now) -> old.state.equals("alive") ? old : now));
    }
    return latest;
  }

  /** The voters in use, which the file may not have. Empty if the daemon has no such list. */
  Optional<List<String>> voters(String token, String ring) {
    Answer answer = client(token).get(ClientCommand.ringPath(ring) + "/voters");
    return answer.absent()
        ? Optional.empty()
        : Optional.of(
            answer
                .orFail()
                .body()
                .path("voters")
                .valueStream()
                .map(voter -> Table.field(voter, "address"))
                .toList());
  }

  /** The voters in use of all rings. */
  List<String> voters(String token) {
    return ClientCommand.ringsOfDaemons(client(token)).stream()
        .flatMap(ring -> voters(token, ring).orElse(List.of()).stream())
        .distinct()
        .toList();
  }
}
