# promtool test rules alerts_test.yml: each alert once fires, and a healthy cluster raises none.
rule_files:
  - alerts.yml
evaluation_interval: 15s
tests:
  - name: a healthy cluster raises nothing
    interval: 15s
    input_series:
      - series: 'up{job="ring-daemon", instance="a"}'
        values: 1x80
      - series: 'ring_daemon_leader_known{name="default", instance="a"}'
        values: 1x80
      - series: 'ring_daemon_leader{name="default", instance="a"}'
        values: 1x80
      - series: 'ring_daemon_leader{name="default", instance="b"}'
        values: 0x80
      - series: 'ring_daemon_leader_epoch{name="default", instance="a"}'
        values: 5x40 6x40
      - series: 'ring_members{name="default", state="Unhealthy", instance="a"}'
        values: 0x80
      - series: 'ring_members{name="default", state="ACTIVE", instance="a"}'
        values: 3x80
      - series: 'ring_members{name="default", state="ACTIVE", instance="b"}'
        values: 3x80
      - series: 'ring_daemon_events_total{name="default", kind="conflict", instance="a"}'
        values: 2x80
      - series: 'ring_daemon_store_reachable{store="etcd", key="default", instance="a"}'
        values: 1x80
      - series: 'ring_daemon_partitions_without_owner{name="orders", instance="a"}'
        values: 0x60
      - series: 'ring_daemon_keys_without_quorum{name="default", instance="a"}'
        values: 0x80
      - series: 'ring_daemon_node_alerts{instance="a"}'
        values: 0x80
      - series: 'ring_daemon_clocks_off{name="default", instance="a"}'
        values: 0x80
      - series: 'ring_daemon_loop_failures_total{instance="a"}'
        values: 0x80
      - series: 'ring_daemon_mesh_failures_total{instance="a"}'
        values: 0x80
      - series: 'ring_daemon_gossip_delay_seconds_bucket{le="1", instance="a"}'
        values: 0+10x80
      - series: 'ring_daemon_gossip_delay_seconds_bucket{le="60", instance="a"}'
        values: 0+10x80
      - series: 'ring_daemon_gossip_delay_seconds_bucket{le="+Inf", instance="a"}'
        values: 0+10x80
      - series: 'ring_daemon_loop_lateness_seconds_bucket{le="0.1", instance="a"}'
        values: 0+10x80
      - series: 'ring_daemon_loop_lateness_seconds_bucket{le="+Inf", instance="a"}'
        values: 0+10x80
    alert_rule_test:
      - {eval_time: 15m, alertname: RingDaemonDown}
      - {eval_time: 15m, alertname: RingNobodyLeads}
      - {eval_time: 15m, alertname: RingTwoLeaders}
      - {eval_time: 15m, alertname: RingLeaderFlaps}
      - {eval_time: 15m, alertname: RingMembersUnhealthy}
      - {eval_time: 15m, alertname: RingKeysWithoutQuorum}
      - {eval_time: 15m, alertname: RingPartitionWithoutOwner}
      - {eval_time: 15m, alertname: RingDaemonProblem}
      - {eval_time: 15m, alertname: RingMembersDisagree}
      - {eval_time: 15m, alertname: RingTokenConflicts}
      - {eval_time: 15m, alertname: RingStoreUnreachable}
      - {eval_time: 15m, alertname: RingGossipSlow}
      - {eval_time: 15m, alertname: RingDaemonLoopLate}
      - {eval_time: 15m, alertname: RingClocksOff}
      - {eval_time: 15m, alertname: RingDaemonBug}

  - name: a short trouble raises nothing
    interval: 15s
    input_series:
      - series: 'up{job="ring-daemon", instance="a"}'
        values: 1x20 0 0 1x60
      - series: 'ring_daemon_leader_known{name="default", instance="a"}'
        values: 1x20 0 0 1x60
      - series: 'ring_members{name="default", state="Unhealthy", instance="a"}'
        values: 0x20 1x4 0x60
    alert_rule_test:
      - {eval_time: 5m30s, alertname: RingDaemonDown}
      - {eval_time: 5m30s, alertname: RingNobodyLeads}
      - {eval_time: 6m, alertname: RingMembersUnhealthy}

  - name: a daemon is gone and nobody leads
    interval: 15s
    input_series:
      - series: 'up{job="ring-daemon", instance="a"}'
        values: 0x20
      - series: 'ring_daemon_leader_known{name="default", instance="b"}'
        values: 0x20
      - series: 'ring_members{name="default", state="Unhealthy", instance="b"}'
        values: 2x20
    alert_rule_test:
      - eval_time: 3m
        alertname: RingDaemonDown
        exp_alerts:
          - exp_labels: {severity: critical, job: ring-daemon, instance: a}
            exp_annotations:
              summary: "a can't be scraped"
              description: "The daemon has ended, hangs, or is cut off. Its instances count as unhealthy soon. Look at its process and its log."
              runbook: "docs/runbooks.md#ringdaemondown"
      - eval_time: 3m
        alertname: RingNobodyLeads
        exp_alerts:
          - exp_labels: {severity: critical, name: default}
            exp_annotations:
              summary: "nobody leads ring default"
              description: "No daemon knows a leader. The health page of any daemon says why: no healthy ACTIVE instance, too few visible (min_visible), or an epoch that can't be stored."
              runbook: "docs/runbooks.md#ringnobodyleads"
      - eval_time: 3m
        alertname: RingMembersUnhealthy
        exp_alerts:
          - exp_labels: {severity: warning, name: default}
            exp_annotations:
              summary: "2 instances of ring default are unhealthy"
              description: "ring-daemon ring default lists them with the reason. Restart them, or forget those that are gone for good."
              runbook: "docs/runbooks.md#ringmembersunhealthy"

  - name: a split network, then leaders that come and go
    interval: 15s
    input_series:
      - series: 'ring_daemon_leader{name="default", instance="a"}'
        values: 1x60
      - series: 'ring_daemon_leader{name="default", instance="b"}'
        values: 1x60
      - series: 'ring_daemon_leader_epoch{name="default", instance="a"}'
        values: 1 2 3 4 5 6 6x50
      - series: 'ring_members{name="default", state="ACTIVE", instance="a"}'
        values: 3x60
      - series: 'ring_members{name="default", state="ACTIVE", instance="b"}'
        values: 2x60
    alert_rule_test:
      - eval_time: 10m
        alertname: RingTwoLeaders
        exp_alerts:
          - exp_labels: {severity: critical, name: default}
            exp_annotations:
              summary: "2 daemons lead ring default"
              description: "Each side of a split network has a leader of its own; the epochs tell them apart. Restore the network; if all see each other, compare their clocks and cluster_label."
              runbook: "docs/runbooks.md#ringtwoleaders"
      - eval_time: 10m
        alertname: RingLeaderFlaps
        exp_alerts:
          - exp_labels: {severity: warning, name: default}
            exp_annotations:
              summary: "ring default changed its leader 5 times in 15 minutes"
              description: "Leaders come and go. Look for step-down in the ring's events: pauses of a daemon, a lossy network, or a health check that flaps."
              runbook: "docs/runbooks.md#ringleaderflaps"
      - eval_time: 10m
        alertname: RingMembersDisagree
        exp_alerts:
          - exp_labels: {severity: warning, name: default}
            exp_annotations:
              summary: "daemons see different numbers of ACTIVE instances in ring default"
              description: "The daemons don't all gossip with each other, or don't share their store. Compare their members pages."
              runbook: "docs/runbooks.md#ringmembersdisagree"

  - name: conflicts, a store out of reach, another clock, a bug
    interval: 15s
    input_series:
      - series: 'ring_daemon_events_total{name="default", kind="conflict", instance="a"}'
        values: 0 0 0 1x60
      - series: 'ring_daemon_store_reachable{store="etcd", key="default", instance="a"}'
        values: 0x60
      - series: 'ring_daemon_partitions_without_owner{name="orders", instance="a"}'
        values: 2x60
      - series: 'ring_daemon_keys_without_quorum{name="default", instance="a"}'
        values: 0.125x60
      - series: 'ring_members{name="default", state="Unhealthy", instance="a"}'
        values: 1x60
      - series: 'ring_daemon_node_alerts{instance="a"}'
        values: 1x60
      - series: 'ring_daemon_clocks_off{name="default", instance="a"}'
        values: 2x60
      - series: 'ring_daemon_loop_failures_total{instance="a"}'
        values: 0 0 0 1x60
    alert_rule_test:
      - eval_time: 10m
        alertname: RingTokenConflicts
        exp_alerts:
          - exp_labels: {severity: warning, name: default}
            exp_annotations:
              summary: "instances of ring default claim the same tokens or the same id"
              description: "Often two processes with one instance id or a copied data_dir. The ring's events name them."
              runbook: "docs/runbooks.md#ringtokenconflicts"
      - eval_time: 10m
        alertname: RingStoreUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, store: etcd}
            exp_annotations:
              summary: "a can't reach etcd"
              description: "Its view of the ring grows old and its own heartbeats don't arrive. Look at the store, then at the network between."
              runbook: "docs/runbooks.md#ringstoreunreachable"
      - eval_time: 10m
        alertname: RingKeysWithoutQuorum
        exp_alerts:
          - exp_labels: {severity: critical, name: default}
            exp_annotations:
              summary: "12.5% of the keys in ring default have too few healthy replicas"
              description: "Replicated reads and writes of these keys fail. Plain lookups work as long as one instance is healthy. Restart the instances that are down."
              runbook: "docs/runbooks.md#ringkeyswithoutquorum"
      - eval_time: 10m
        alertname: RingPartitionWithoutOwner
        exp_alerts:
          - exp_labels: {severity: critical, name: orders}
            exp_annotations:
              summary: "2 active partitions of orders have no healthy owner"
              description: "Nobody reads what is written there. Restart the owners, or make the partitions inactive: ring-daemon partitions orders"
              runbook: "docs/runbooks.md#ringpartitionwithoutowner"
      - eval_time: 10m
        alertname: RingDaemonProblem
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "a reports a problem"
              description: "Its health page says what is wrong and what to do: a certificate that expires soon, for example, or a data directory that can't be written."
              runbook: "docs/runbooks.md#ringdaemonproblem"
      - eval_time: 10m
        alertname: RingClocksOff
        exp_alerts:
          - exp_labels: {severity: warning, name: default}
            exp_annotations:
              summary: "2 instances of ring default have another clock"
              description: "Entries are dated by clock, and the later one wins: synchronise them (NTP)."
              runbook: "docs/runbooks.md#ringclocksoff"
      - eval_time: 10m
        alertname: RingDaemonBug
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "a caught an exception it should never see"
              description: "It goes on. Please report it with the stack trace of its log."
              runbook: "docs/runbooks.md#ringdaemonbug"

  - name: a flood of instances
    interval: 1m
    input_series:
      - series: 'ring_daemon_gossip_refused_entries{instance="a"}'
        values: 0x10 0+500x10
    alert_rule_test:
      - eval_time: 9m
        alertname: RingFull
        exp_alerts: []
      - eval_time: 15m
        alertname: RingFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "a refuses new instances"
              description: "A ring has 20,000 instances, or the rings take a quarter of the heap. Find out who registers so many and forget them, or raise -Xmx."
              runbook: "docs/runbooks.md#ringfull"

  - name: slow gossip and a late loop
    interval: 15s
    input_series:
      - series: 'ring_daemon_gossip_delay_seconds_bucket{le="10", instance="a"}'
        values: 0x60
      - series: 'ring_daemon_gossip_delay_seconds_bucket{le="30", instance="a"}'
        values: 0+100x60
      - series: 'ring_daemon_gossip_delay_seconds_bucket{le="+Inf", instance="a"}'
        values: 0+100x60
      - series: 'ring_daemon_loop_lateness_seconds_bucket{le="0.5", instance="a"}'
        values: 0x60
      - series: 'ring_daemon_loop_lateness_seconds_bucket{le="1", instance="a"}'
        values: 0+100x60
      - series: 'ring_daemon_loop_lateness_seconds_bucket{le="+Inf", instance="a"}'
        values: 0+100x60
    alert_rule_test:
      - eval_time: 12m
        alertname: RingGossipSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "changes take 29.8s to reach a"
              description: "The slowest in a hundred. Look for a busy daemon (loop lateness), loss in the network, or clocks that differ."
              runbook: "docs/runbooks.md#ringgossipslow"
      - eval_time: 12m
        alertname: RingDaemonLoopLate
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "a runs its timers 995ms late"
              description: "Above 250 ms peers suspect it. It lacks CPU or memory."
              runbook: "docs/runbooks.md#ringdaemonlooplate"

  - name: a Prometheus pair that changes often, and one that changed once
    interval: 5m
    input_series:
      - series: 'ha_tracker_elected_replica_changes_total{user="team", cluster="prod", instance="a"}'
        values: 0+1x24
      - series: 'ha_tracker_elected_replica_changes_total{user="team", cluster="test", instance="a"}'
        values: 0x12 1x12
    alert_rule_test:
      - eval_time: 100m
        alertname: PrometheusReplicaFlaps
        exp_alerts:
          - exp_labels: {severity: warning, user: team, cluster: prod}
            exp_annotations:
              summary: "cluster prod changed its Prometheus replica 12 times in an hour"
              description: "Each change can leave a gap in the data. The page /ha of any daemon shows the replicas."
              runbook: "docs/runbooks.md#prometheusreplicaflaps"

  - name: a daemon that delivers no samples, and one with a short outage
    interval: 1m
    input_series:
      - series: 'ring_daemon_ha_undelivered_seconds{instance="a"}'
        values: 0+60x3
      - series: 'ring_daemon_ha_undelivered_seconds{instance="b"}'
        values: 0 0 0 60
    alert_rule_test:
      - eval_time: 3m
        alertname: PrometheusSamplesUndelivered
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "a has delivered no samples for 3m 0s"
              description: "Every remote write request fails. The page /ha of this daemon names the cause."
              runbook: "docs/runbooks.md#prometheussamplesundelivered"

  - name: a certificate that ends in ten days, one in a year, and none
    interval: 1m
    input_series:
      - series: 'ring_daemon_certificate_expiry_timestamp_seconds{use="gossip", instance="a"}'
        values: 864000x5
      - series: 'ring_daemon_certificate_expiry_timestamp_seconds{use="http", instance="a"}'
        values: 31536000x5
      - series: 'ring_daemon_certificate_expiry_timestamp_seconds{use="http", instance="b"}'
        values: NaN
    alert_rule_test:
      - eval_time: 0m
        alertname: RingCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, use: gossip, instance: a}
            exp_annotations:
              summary: "the gossip certificate of a ends in 10d 0h 0m 0s"
              description: "Afterwards other hosts refuse it. Replace the files; no restart is needed."
              runbook: "docs/runbooks.md#ringcertificateexpires"

  - name: ring jobs lacks 2 of its voters
    interval: 1m
    input_series:
      - series: 'ring_daemon_voters_missing{job="r", name="jobs"}'
        values: 0x4 2x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingVoterMissing
      - eval_time: 20m
        alertname: RingVoterMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: jobs}
            exp_annotations:
              summary: "ring jobs lacks 2 of its voters"
              description: "Without a majority nobody leads. ring-daemon status names the missing voters."
              runbook: "docs/runbooks.md#ringvotermissing"

  - name: pool cameras has unassigned items
    interval: 1m
    input_series:
      - series: 'ring_daemon_pool_unassigned_items{job="r", name="cameras"}'
        values: 0x4 2x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingPoolUnassigned
      - eval_time: 20m
        alertname: RingPoolUnassigned
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: cameras}
            exp_annotations:
              summary: "pool cameras has items without a worker: 2"
              description: "The page /pools of any daemon shows which."
              runbook: "docs/runbooks.md#ringpoolunassigned"

  - name: pool cameras has failing items
    interval: 1m
    input_series:
      - series: 'ring_daemon_pool_failing_items{job="r", name="cameras"}'
        values: 0x4 2x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingPoolFailing
      - eval_time: 20m
        alertname: RingPoolFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: cameras}
            exp_annotations:
              summary: "pool cameras has failing items: 2"
              description: "The page /pools of any daemon shows where and why."
              runbook: "docs/runbooks.md#ringpoolfailing"

  - name: pool cameras has items whose work keeps ending at once
    interval: 1m
    input_series:
      - series: 'ring_daemon_pool_restarting_items{job="r", name="cameras"}'
        values: 0x4 2x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingPoolRestarting
      - eval_time: 20m
        alertname: RingPoolRestarting
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: cameras}
            exp_annotations:
              summary: "pool cameras has items whose work keeps ending at once: 2"
              description: "The page /pools of any daemon shows which."
              runbook: "docs/runbooks.md#ringpoolrestarting"

  - name: pool cameras has stuck items
    interval: 1m
    input_series:
      - series: 'ring_daemon_pool_stuck_items{job="r", name="cameras"}'
        values: 0x4 2x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingPoolStuck
      - eval_time: 20m
        alertname: RingPoolStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: cameras}
            exp_annotations:
              summary: "pool cameras has stuck items: 2"
              description: "The page /pools of any daemon names the items and their workers."
              runbook: "docs/runbooks.md#ringpoolstuck"

  - name: election billing has no leader
    interval: 1m
    input_series:
      - series: 'ring_daemon_election_vacant{job="r", name="billing"}'
        values: 0x4 1x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingElectionVacant
      - eval_time: 20m
        alertname: RingElectionVacant
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: billing}
            exp_annotations:
              summary: "election billing has no leader"
              description: "The page /elections of any daemon shows why."
              runbook: "docs/runbooks.md#ringelectionvacant"

  - name: the task of election billing fails
    interval: 1m
    input_series:
      - series: 'ring_daemon_election_failing{job="r", name="billing"}'
        values: 0x4 1x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingElectionFailing
      - eval_time: 20m
        alertname: RingElectionFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: billing}
            exp_annotations:
              summary: "the task of election billing fails"
              description: "The page /elections of any daemon shows why."
              runbook: "docs/runbooks.md#ringelectionfailing"

  - name: the task of election billing keeps returning
    interval: 1m
    input_series:
      - series: 'ring_daemon_election_restarting{job="r", name="billing"}'
        values: 0x4 1x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingElectionRestarting
      - eval_time: 20m
        alertname: RingElectionRestarting
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: billing}
            exp_annotations:
              summary: "the task of election billing keeps returning at once"
              description: "What it leaves running runs in every candidate."
              runbook: "docs/runbooks.md#ringelectionrestarting"

  - name: an application is deployed, and then stopped
    interval: 1m
    input_series:
      - series: 'ring_daemon_election_candidates{job="r", name="web"}'
        values: 3x9 0x10
      - series: 'ring_daemon_leader_epoch{job="r", name="web"}'
        values: 1+1x9 10x10
      - series: 'ring_daemon_leader_known{job="r", name="web"}'
        values: 1x9 0x10
    alert_rule_test:
      - eval_time: 15m
        alertname: RingLeaderFlaps
      - eval_time: 15m
        alertname: RingNobodyLeads

  - name: job backup is overdue
    interval: 1m
    input_series:
      - series: 'ring_daemon_job_overdue{job="r", name="backup"}'
        values: 0x4 2x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingJobOverdue
      - eval_time: 20m
        alertname: RingJobOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: backup}
            exp_annotations:
              summary: "job backup is overdue"
              description: "No host has begun it in time. The page /jobs of any daemon shows its runs."
              runbook: "docs/runbooks.md#ringjoboverdue"

  - name: job backup is failing
    interval: 1m
    input_series:
      - series: 'ring_daemon_job_failures{job="r", name="backup"}'
        values: 0x4 1x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingJobFailing
      - eval_time: 20m
        alertname: RingJobFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: backup}
            exp_annotations:
              summary: "job backup is failing (failed runs in a row: 1)"
              description: "The page /jobs of any daemon shows hosts and exit codes."
              runbook: "docs/runbooks.md#ringjobfailing"

  - name: a run of job backup was lost, and then one failed
    interval: 1m
    input_series:
      - series: 'ring_daemon_job_warning{job="r", name="backup"}'
        values: 1x20
      - series: 'ring_daemon_job_overdue{job="r", name="backup"}'
        values: 0x20
      - series: 'ring_daemon_job_failures{job="r", name="backup"}'
        values: 0x10 1x10
    alert_rule_test:
      - eval_time: 20m
        alertname: RingJobIncomplete
      - eval_time: 5m
        alertname: RingJobIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, job: r, name: backup}
            exp_annotations:
              summary: "a run of job backup was lost, stopped, refused or overlapped, or no leader confirms it"
              description: "The page /jobs of any daemon shows why."
              runbook: "docs/runbooks.md#ringjobincomplete"

  - name: nobody scrapes 2 targets of node
    interval: 1m
    input_series:
      - series: 'ring_daemon_targets_unscraped{instance="a", name="node"}'
        values: 0x4 2x20
    alert_rule_test:
      - eval_time: 4m
        alertname: RingTargetsUnscraped
      - eval_time: 20m
        alertname: RingTargetsUnscraped
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, name: node}
            exp_annotations:
              summary: "nobody scrapes 2 targets of node"
              description: "The page /targets of this daemon says which, and why."
              runbook: "docs/runbooks.md#ringtargetsunscraped"
