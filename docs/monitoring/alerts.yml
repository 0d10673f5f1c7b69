# Alert rules for ring-daemon; README.md beside this file says how to use them, alerts_test.yml tests them.
# The annotation "runbook" is a path that every daemon serves, as in http://127.0.0.1:7980/docs/runbooks.md.
# Jobs begin with "ring-daemon". If you monitor several clusters, each needs a job of its own.
groups:
  - name: ring-daemon
    rules:
      - alert: RingDaemonDown
        expr: up{job=~"ring-daemon.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} can't be scraped"
          description: "The daemon has ended, hangs, or is cut off. Its instances count as unhealthy soon. Look at its process and its log."
          runbook: "docs/runbooks.md#ringdaemondown"

      - alert: RingNobodyLeads
        expr: max by (job, name) (ring_daemon_leader_known) == 0 unless on (job, name) ring_daemon_election_candidates
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "nobody leads ring {{ $labels.name }}"
          description: "No daemon knows a leader. The health page of any daemon says why: no healthy ACTIVE instance, too few visible (min_visible), or an epoch that can't be stored."
          runbook: "docs/runbooks.md#ringnobodyleads"

      - alert: RingTwoLeaders
        expr: sum by (job, name) (ring_daemon_leader) > 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} daemons lead ring {{ $labels.name }}"
          description: "Each side of a split network has a leader of its own; the epochs tell them apart. Restore the network; if all see each other, compare their clocks and cluster_label."
          runbook: "docs/runbooks.md#ringtwoleaders"

      - alert: RingLeaderFlaps
        expr: max by (job, name) (changes(ring_daemon_leader_epoch[15m])) > 4 unless on (job, name) ring_daemon_election_candidates
        labels:
          severity: warning
        annotations:
          summary: "ring {{ $labels.name }} changed its leader {{ $value }} times in 15 minutes"
          description: "Leaders come and go. Look for step-down in the ring's events: pauses of a daemon, a lossy network, or a health check that flaps."
          runbook: "docs/runbooks.md#ringleaderflaps"

      - alert: RingMembersUnhealthy
        expr: max by (job, name) (ring_members{state="Unhealthy"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} instances of ring {{ $labels.name }} are unhealthy"
          description: "ring-daemon ring {{ $labels.name }} lists them with the reason. Restart them, or forget those that are gone for good."
          runbook: "docs/runbooks.md#ringmembersunhealthy"

      - alert: RingKeysWithoutQuorum
        expr: max by (job, name) (ring_daemon_keys_without_quorum) > 0 and max by (job, name) (ring_members{state="Unhealthy"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of the keys in ring {{ $labels.name }} have too few healthy replicas"
          description: "Replicated reads and writes of these keys fail. Plain lookups work as long as one instance is healthy. Restart the instances that are down."
          runbook: "docs/runbooks.md#ringkeyswithoutquorum"

      - alert: RingPartitionWithoutOwner
        expr: max by (job, name) (ring_daemon_partitions_without_owner) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} active partitions of {{ $labels.name }} have no healthy owner"
          description: "Nobody reads what is written there. Restart the owners, or make the partitions inactive: ring-daemon partitions {{ $labels.name }}"
          runbook: "docs/runbooks.md#ringpartitionwithoutowner"

      - alert: RingDaemonProblem
        expr: max by (instance) (ring_daemon_node_alerts) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reports a problem"
          description: "Its health page says what is wrong and what to do: a certificate that expires soon, for example, or a data directory that can't be written."
          runbook: "docs/runbooks.md#ringdaemonproblem"

      - alert: RingCertificateExpires
        expr: ring_daemon_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "the {{ $labels.use }} certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          description: "Afterwards other hosts refuse it. Replace the files; no restart is needed."
          runbook: "docs/runbooks.md#ringcertificateexpires"

      - alert: RingMembersDisagree
        expr: max by (job, name) (ring_members{state="ACTIVE"}) != min by (job, name) (ring_members{state="ACTIVE"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "daemons see different numbers of ACTIVE instances in ring {{ $labels.name }}"
          description: "The daemons don't all gossip with each other, or don't share their store. Compare their members pages."
          runbook: "docs/runbooks.md#ringmembersdisagree"

      - alert: RingTokenConflicts
        expr: sum by (job, name) (increase(ring_daemon_events_total{kind="conflict"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "instances of ring {{ $labels.name }} claim the same tokens or the same id"
          description: "Often two processes with one instance id or a copied data_dir. The ring's events name them."
          runbook: "docs/runbooks.md#ringtokenconflicts"

      - alert: RingStoreUnreachable
        expr: min by (instance, store) (ring_daemon_store_reachable) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} can't reach {{ $labels.store }}"
          description: "Its view of the ring grows old and its own heartbeats don't arrive. Look at the store, then at the network between."
          runbook: "docs/runbooks.md#ringstoreunreachable"

      - alert: RingGossipSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(ring_daemon_gossip_delay_seconds_bucket[5m]))) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "changes take {{ $value | humanizeDuration }} to reach {{ $labels.instance }}"
          description: "The slowest in a hundred. Look for a busy daemon (loop lateness), loss in the network, or clocks that differ."
          runbook: "docs/runbooks.md#ringgossipslow"

      - alert: RingFull
        expr: delta(ring_daemon_gossip_refused_entries[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses new instances"
          description: "A ring has 20,000 instances, or the rings take a quarter of the heap. Find out who registers so many and forget them, or raise -Xmx."
          runbook: "docs/runbooks.md#ringfull"

      - alert: RingDaemonLoopLate
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(ring_daemon_loop_lateness_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} runs its timers {{ $value | humanizeDuration }} late"
          description: "Above 250 ms peers suspect it. It lacks CPU or memory."
          runbook: "docs/runbooks.md#ringdaemonlooplate"

      - alert: RingClocksOff
        expr: max by (job, name) (ring_daemon_clocks_off) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} instances of ring {{ $labels.name }} have another clock"
          description: "Entries are dated by clock, and the later one wins: synchronise them (NTP)."
          runbook: "docs/runbooks.md#ringclocksoff"

      - alert: PrometheusReplicaFlaps
        expr: max by (user, cluster) (increase(ha_tracker_elected_replica_changes_total[1h])) > 3
        labels:
          severity: warning
        annotations:
          summary: "cluster {{ $labels.cluster }} changed its Prometheus replica {{ $value | humanize }} times in an hour"
          description: "Each change can leave a gap in the data. The page /ha of any daemon shows the replicas."
          runbook: "docs/runbooks.md#prometheusreplicaflaps"

      - alert: PrometheusSamplesUndelivered
        expr: ring_daemon_ha_undelivered_seconds > 120
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has delivered no samples for {{ $value | humanizeDuration }}"
          description: "Every remote write request fails. The page /ha of this daemon names the cause."
          runbook: "docs/runbooks.md#prometheussamplesundelivered"

      - alert: RingVoterMissing
        expr: max by (job, name) (ring_daemon_voters_missing) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "ring {{ $labels.name }} lacks {{ $value }} of its voters"
          description: "Without a majority nobody leads. ring-daemon status names the missing voters."
          runbook: "docs/runbooks.md#ringvotermissing"

      - alert: RingJobOverdue
        expr: min by (job, name) (ring_daemon_job_overdue) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "job {{ $labels.name }} is overdue"
          description: "No host has begun it in time. The page /jobs of any daemon shows its runs."
          runbook: "docs/runbooks.md#ringjoboverdue"

      - alert: RingJobFailing
        expr: min by (job, name) (ring_daemon_job_failures) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "job {{ $labels.name }} is failing (failed runs in a row: {{ $value }})"
          description: "The page /jobs of any daemon shows hosts and exit codes."
          runbook: "docs/runbooks.md#ringjobfailing"

      - alert: RingJobIncomplete
        expr: min by (job, name) (ring_daemon_job_warning) > 0 unless max by (job, name) (ring_daemon_job_failures + ring_daemon_job_overdue) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "a run of job {{ $labels.name }} was lost, stopped, refused or overlapped, or no leader confirms it"
          description: "The page /jobs of any daemon shows why."
          runbook: "docs/runbooks.md#ringjobincomplete"

      - alert: RingPoolUnassigned
        expr: min by (job, name) (ring_daemon_pool_unassigned_items) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "pool {{ $labels.name }} has items without a worker: {{ $value }}"
          description: "The page /pools of any daemon shows which."
          runbook: "docs/runbooks.md#ringpoolunassigned"

      - alert: RingPoolFailing
        expr: min by (job, name) (ring_daemon_pool_failing_items) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "pool {{ $labels.name }} has failing items: {{ $value }}"
          description: "The page /pools of any daemon shows where and why."
          runbook: "docs/runbooks.md#ringpoolfailing"

      - alert: RingPoolRestarting
        expr: min by (job, name) (ring_daemon_pool_restarting_items) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "pool {{ $labels.name }} has items whose work keeps ending at once: {{ $value }}"
          description: "The page /pools of any daemon shows which."
          runbook: "docs/runbooks.md#ringpoolrestarting"

      - alert: RingPoolStuck
        expr: min by (job, name) (ring_daemon_pool_stuck_items) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "pool {{ $labels.name }} has stuck items: {{ $value }}"
          description: "The page /pools of any daemon names the items and their workers."
          runbook: "docs/runbooks.md#ringpoolstuck"

      - alert: RingElectionVacant
        expr: min by (job, name) (ring_daemon_election_vacant) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "election {{ $labels.name }} has no leader"
          description: "The page /elections of any daemon shows why."
          runbook: "docs/runbooks.md#ringelectionvacant"

      - alert: RingElectionFailing
        expr: min by (job, name) (ring_daemon_election_failing) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "the task of election {{ $labels.name }} fails"
          description: "The page /elections of any daemon shows why."
          runbook: "docs/runbooks.md#ringelectionfailing"

      - alert: RingElectionRestarting
        expr: min by (job, name) (ring_daemon_election_restarting) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "the task of election {{ $labels.name }} keeps returning at once"
          description: "What it leaves running runs in every candidate."
          runbook: "docs/runbooks.md#ringelectionrestarting"

      - alert: RingTargetsUnscraped
        expr: ring_daemon_targets_unscraped > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "nobody scrapes {{ $value }} targets of {{ $labels.name }}"
          description: "The page /targets of this daemon says which, and why."
          runbook: "docs/runbooks.md#ringtargetsunscraped"

      - alert: RingDaemonBug
        expr: increase(ring_daemon_loop_failures_total[15m]) > 0 or increase(ring_daemon_mesh_failures_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} caught an exception it should never see"
          description: "It goes on. Please report it with the stack trace of its log."
          runbook: "docs/runbooks.md#ringdaemonbug"
