package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigWarningsTest {
  @TempDir Path directory;

  private List<String> warnings(String yaml) {
    return ConfigCheck.warnings(ConfigFiles.read(directory, "{" + yaml + "}"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rings: {a: {leader_election: {enabled: false}}} | rings.a.auto_forget: no effect without leader_election
          rings: {a: {auto_forget: {enabled: false, after: 1h}}} | rings.a.auto_forget.after: no effect
          rings: {a: {register: false, auto_forget: {after: 1h}}} | rings.a.auto_forget.after: no effect
          rings: {a: {register: false, num_tokens: 9, checks: [{tcp: "h:1"}]}} | rings.a.num_tokens, checks: no effect without register
          rings: {a: {register: false, leader_election: {on_leader_start: [{command: [id]}]}}} | rings.a.leader_election.on_leader_start: no effect
          rings: {a: {register: false, leader_election: {enabled: false, policy: oldest}}} | rings.a.leader_election.policy: no effect
          rings: {a: {heartbeat_period: 1s}} | rings.a.heartbeat_period: no effect
          rings: {a: {kvstore: {etcd: {endpoints: ["h:1"]}}}} | rings.a.kvstore.etcd: no effect without store: etcd: follow docs/store-migration.md
          rings: {a: {kvstore: {consul: {acl_token: secret}}}} | rings.a.kvstore.consul: no effect without store: consul
          rings: {a: {kvstore: {multi: {primary: etcd}}}} | rings.a.kvstore.multi: no effect
          rings: {a: {kvstore: {store: consul, consul: {tls_ca_path: ca}}}} | rings.a.kvstore.consul.tls_ca_path: no effect without tls_enabled
          rings: {a: {kvstore: {store: consul}}}, memberlist: {join_members: ["h:1"]} | memberlist.join_members: no effect
          rings: {a: {kvstore: {store: consul, consul: {host: "h:1"}}}}, memberlist: {join_through_store: true} | memberlist.join_through_store: daemons on other hosts can't reach
          rings: {a: {zone_awareness_enabled: true}} | rings.a.instance_zone: zone_awareness_enabled can't
          rings: {a: {instance_zone: x}} | rings.a.instance_zone: all replicas
          rings: {a: {instance_addr: 0.0.0.0}} | rings.a.instance_addr: other hosts
          rings: {a: {instance_addr: 127.0.0.1}}, memberlist: {bind_addr: 10.0.0.5} | rings.a.instance_addr: other hosts
          memberlist: {tls_cert_path: c, tls_key_path: k} | memberlist.tls_cert_path, tls_key_path: no effect without tls_enabled
          memberlist: {transport: udp} | memberlist.transport: no effect without engine
          memberlist: {zone_aware_routing: {role: bridge}} | memberlist.zone_aware_routing.role: no effect
          server: {http_listen_address: 0.0.0.0, auth_file: f, http_allowed_hosts: [h]} | server.http_allowed_hosts: no effect
          partition_rings: {p: {}} | partition_rings.p.key_hash: with fnv1a
          partition_rings: {p: {register: false, partitions: [1]}} | partition_rings.p.partitions: no effect
          auto_forget_discovered: [a] | auto_forget_discovered: no effect without discover_rings
          ha: {forward_to: ["http://h"]} | ha.forward_to: no effect without ha.enabled
          locks: {ring: default} | locks.ring: no effect
          dns: {listen_address: 10.0.0.5} | dns.listen_address: no effect
          """)
  void aSettingThatCannotWorkIsNamed(String yaml, String warning) {
    assertThat(warnings(yaml)).singleElement().asString().startsWith(warning);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "discover_rings: true, auto_forget_discovered: [a], memberlist: {engine: memberlist}",
        "rings: {a: {key_hash: mixed, instance_addr: 127.0.0.1, heartbeat_period: 1s, heartbeat_timeout: 3s}}",
        "rings: {a: {leader_election: {enabled: false}, auto_forget: {enabled: false}}}",
        "rings: {a: {register: false, auto_forget: {foreign: true, after: 1h}}}",
        "rings: {a: {zone_awareness_enabled: true, instance_zone: x}}",
        "rings: {a: {kvstore: {consul: {host: 'h:1'}}}}, partition_rings: {p: {key_hash: mixed, kvstore: {store: consul}}}",
        "rings: {a: {kvstore: {store: multi, multi: {primary: memberlist, secondary: consul}, consul: {host: 'h:1'}}}, jobs: {}}",
        "rings: {a: {kvstore: {store: consul}}}, memberlist: {join_through_store: true, bind_port: 1}",
        "partition_rings: {p: {register: false}}"
      })
  void whatWorksGetsNoWarning(String yaml) {
    assertThat(warnings(yaml)).isEmpty();
  }

  @Test
  void readersWithoutATokenUndoTheLimitsOfAccounts() throws IOException {
    String limited = "worker token shop 0123456789abcdef prefixes=shop-\n";
    Path file = Files.writeString(directory.resolve("http.auth"), limited);
    String server = "server: {auth_file: '" + file + "'%s}";
    assertThat(warnings(server.formatted(""))).isEmpty();
    assertThat(
            warnings(
                server.formatted(", http_beside_https: true, tls_cert_path: c, tls_key_path: k")))
        .singleElement()
        .asString()
        .startsWith("server.http_beside_https: clients on this host can read all");

    Files.writeString(file, limited + "reader anonymous");
    assertThat(warnings(server.formatted("")))
        .singleElement()
        .asString()
        .contains("remove the line \"reader anonymous\"");
  }
}
