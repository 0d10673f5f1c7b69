package io.ringdaemon.feature.locks;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * What lock clients ask about the agent and the cluster: this daemon and its mesh in the words of
 * Consul. There is one service, {@code consul}, which each daemon offers.
 */
final class AgentApi {
  /** Clients parse it; this is the version whose behavior we follow. */
  private static final String VERSION = "1.20.6";

  private static final String SERVICE = "consul";

  private final DaemonState state;
  private final LockQueries queries;

  AgentApi(DaemonState state, LockQueries queries) {
    this.state = state;
    this.queries = queries;
  }

  private static String id(MemberStatus member) {
    return UUID.nameUUIDFromBytes(member.name().getBytes(StandardCharsets.UTF_8)).toString();
  }

  private MemberStatus self() {
    return members().stream().filter(MemberStatus::self).findFirst().orElseThrow();
  }

  /** Without gossip, this node is the only one that it knows. */
  private List<MemberStatus> members() {
    Snapshot now = state.snapshot();
    NodeStatus node = now.node();
    return now.members().isEmpty()
        ? List.of(
            new MemberStatus(
                node.name(),
                node.started(),
                node.httpAddress(),
                "alive",
                "",
                node.started(),
                node.now(),
                node.httpAddress(),
                node.build(),
                true))
        : now.members();
  }

  private static String host(String address) {
    int colon = address.lastIndexOf(':');
    return (colon < 0 ? address : address.substring(0, colon)).replaceAll("[\\[\\]]", "");
  }

  private static int port(String address) {
    String digits = address.substring(address.lastIndexOf(':') + 1);
    return digits.matches("[0-9]{1,5}") ? Integer.parseInt(digits) : 0;
  }

  Response self(Request request) {
    MemberStatus self = self();
    Map<String, Object> config = new LinkedHashMap<>();
    config.put("Datacenter", LockQueries.DATACENTER);
    config.put("PrimaryDatacenter", LockQueries.DATACENTER);
    config.put("NodeName", self.name());
    config.put("NodeID", id(self));
    config.put("Revision", "");
    config.put("Server", true);
    config.put("Version", VERSION);
    return ConsulJson.response(
        request, 200, Map.of("Config", config, "Member", member(self), "Meta", Map.of()));
  }

  private static Map<String, Object> member(MemberStatus member) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("Name", member.name());
    json.put("Addr", host(member.addr()));
    json.put("Port", port(member.addr()));
    json.put("Tags", Map.of("role", SERVICE, "dc", LockQueries.DATACENTER, "id", id(member)));
    json.put("Status", member.state().equals("left") ? 3 : member.up() ? 1 : 4);
    for (String protocol : List.of("Protocol", "Delegate")) {
      json.put(protocol + "Min", 2);
      json.put(protocol + "Max", 5);
      json.put(protocol + "Cur", 4);
    }
    return json;
  }

  Response members(Request request) {
    return ConsulJson.response(request, 200, members().stream().map(AgentApi::member).toList());
  }

  Response leader(Request request) {
    return ConsulJson.response(request, 200, queries.leader());
  }

  Response peers(Request request) {
    return ConsulJson.response(
        request, 200, members().stream().map(MemberStatus::httpAddress).toList());
  }

  private static Map<String, @Nullable Object> node(MemberStatus member) {
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("ID", id(member));
    json.put("Node", member.name());
    json.put("Address", host(member.addr()));
    json.put("Datacenter", LockQueries.DATACENTER);
    json.put("TaggedAddresses", Map.of("lan", host(member.addr())));
    json.put("Meta", Map.of());
    json.put("CreateIndex", 1);
    json.put("ModifyIndex", 1);
    return json;
  }

  CompletionStage<Response> nodes(Request request) {
    return queries.whenMembersChange(
        request, () -> members().stream().map(AgentApi::node).toList());
  }

  Response datacenters(Request request) {
    return ConsulJson.response(request, 200, List.of(LockQueries.DATACENTER));
  }

  CompletionStage<Response> services(Request request) {
    return queries.whenMembersChange(request, () -> Map.of(SERVICE, List.of()));
  }

  CompletionStage<Response> nodeHealth(Request request) {
    String name = request.pathParam("node");
    return queries.whenMembersChange(
        request,
        () ->
            members().stream()
                .filter(member -> member.name().equalsIgnoreCase(name))
                .map(member -> ConsulJson.healthCheck(member.name(), member.up()))
                .toList());
  }

  CompletionStage<Response> checksInState(Request request) {
    String wanted = request.pathParam("state");
    return queries.whenMembersChange(
        request,
        () ->
            members().stream()
                .map(member -> ConsulJson.healthCheck(member.name(), member.up()))
                .filter(check -> wanted.equals("any") || wanted.equals(check.get("Status")))
                .toList());
  }

  /** Services have no checks here, and events can't be fired. */
  CompletionStage<Response> emptyList(Request request) {
    return queries.whenMembersChange(request, List::of);
  }

  CompletionStage<Response> serviceNodes(Request request) {
    return queries.whenMembersChange(
        request,
        () ->
            offering(request).stream()
                .map(member -> {
                  Map<String, @Nullable Object> json = node(member);
                  json.put("ServiceID", SERVICE);
                  json.put("ServiceName", SERVICE);
                  json.put("ServiceTags", List.of());
                  json.put("ServiceAddress", "");
                  json.put("ServicePort", port(member.httpAddress()));
                  return json;
                })
                .toList());
  }

  private List<MemberStatus> offering(Request request) {
    return request.pathParam("service").equals(SERVICE) ? members() : List.of();
  }

  CompletionStage<Response> serviceHealth(Request request) {
    boolean passing = request.query().has("passing");
    return queries.whenMembersChange(
        request,
        () ->
            offering(request).stream()
                .filter(member -> !passing || member.up())
                .map(member ->
                    Map.of(
                        "Node",
                        node(member),
                        "Service",
                        Map.of(
                            "ID",
                            SERVICE,
                            "Service",
                            SERVICE,
                            "Tags",
                            List.of(),
                            "Address",
                            "",
                            "Port",
                            port(member.httpAddress())),
                        "Checks",
                        List.of(ConsulJson.healthCheck(member.name(), member.up()))))
                .toList());
  }

  /** Applications can't register checks here. */
  Response nothing(Request request) {
    return ConsulJson.response(request, 200, Map.of());
  }
}
