# Run with: promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - name: a dead host is one alert, and keeps one after it was forgotten
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="b:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="c:7980"}', values: '1x4 0x195'}
      - {series: 'ring_daemon_host_info{job="ring-daemon", instance="c:7980", host="host-3"}', values: '1x4 stale'}
      - {series: 'ring_daemon_problem_active{job="ring-daemon", instance="a:7980", code="host_down", level="warning", subject="host-3", host="host-3"}', values: '_x5 1x9 stale'}
      - {series: 'ring_daemon_host_absent{job="ring-daemon", instance="a:7980", host="host-3", address="10.0.0.3:7980"}', values: '_x5 1x9 stale'}
      - {series: 'ring_daemon_problem_active{job="ring-daemon", instance="b:7980", code="host_down", level="warning", subject="host-3", host="host-3"}', values: '_x5 1x9 stale'}
      - {series: 'ring_daemon_host_absent{job="ring-daemon", instance="b:7980", host="host-3", address="10.0.0.3:7980"}', values: '_x5 1x9 stale'}
    alert_rule_test:
      - eval_time: 10m
        alertname: RingProblem
        exp_alerts:
          - exp_labels: {job: ring-daemon, code: host_down, subject: host-3, host: host-3, level: warning, severity: warning}
            exp_annotations:
              summary: "host-3 is down. Work goes on."
              description: "\"ring-daemon status\" and the page /health say what is wrong and what to do. Reported by a:7980 b:7980."
              runbook: "docs/runbooks.md#host_down"
      - eval_time: 3h
        alertname: RingDaemonDown
        exp_alerts:
          - exp_labels: {job: ring-daemon, instance: "c:7980", severity: warning}
            exp_annotations:
              summary: "host-3 at c:7980 can't be scraped."
              description: "The cluster doesn't miss this host. It has left or was forgotten, or only Prometheus can't reach it."
              runbook: "docs/runbooks.md#prometheus-cant-scrape-a-daemon"
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="RingProblem"}', value: 1}]
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{alertname="RingDaemonDown"}', value: 1}]

  - name: a maintenance is silent, however long it lasts
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="b:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="c:7980"}', values: '1x4 0x195'}
      - {series: 'ring_daemon_host_info{job="ring-daemon", instance="c:7980", host="host-3"}', values: '1x4 stale'}
      - {series: 'ring_daemon_host_absent{job="ring-daemon", instance="a:7980", host="host-3"}', values: '_x4 1x196'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 3h
        exp_samples: []

  - name: an absent host that was never scraped is known by its address
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="b:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="10.0.0.3:7980"}', values: '0x20'}
      - {series: 'ring_daemon_host_absent{job="ring-daemon", instance="a:7980", host="host-3", address="10.0.0.3:7980"}', values: '1x20'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: []

  - name: the worse level counts
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="b:7980"}', values: '1x200'}
      - {series: 'ring_daemon_problem_active{job="ring-daemon", instance="a:7980", code="job_failing", level="warning", subject="mailer"}', values: '1x9'}
      - {series: 'ring_daemon_problem_active{job="ring-daemon", instance="b:7980", code="job_failing", level="critical", subject="mailer"}', values: '1x9'}
    alert_rule_test:
      - eval_time: 2m
        alertname: RingProblem
        exp_alerts:
          - exp_labels: {job: ring-daemon, code: job_failing, subject: mailer, level: critical, severity: critical}
            exp_annotations:
              summary: "job_failing: mailer"
              description: "\"ring-daemon status\" and the page /health say what is wrong and what to do. Reported by a:7980 b:7980."
              runbook: "docs/runbooks.md#job_failing"

  - name: a host's own problem names it
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="b:7980"}', values: '1x200'}
      - {series: 'ring_daemon_problem_active{job="ring-daemon", instance="b:7980", code="disk_failing", level="warning", subject="Jobs", host="host-2"}', values: '1x9'}
    alert_rule_test:
      - eval_time: 2m
        alertname: RingProblem
        exp_alerts:
          - exp_labels: {job: ring-daemon, code: disk_failing, subject: Jobs, host: host-2, level: warning, severity: warning}
            exp_annotations:
              summary: "disk_failing: Jobs on host-2"
              description: "\"ring-daemon status\" and the page /health say what is wrong and what to do. Reported by b:7980."
              runbook: "docs/runbooks.md#disk_failing"

  - name: a cluster that is gone is one alert
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x4 0x195'}
      - {series: 'up{job="ring-daemon", instance="c:7980"}', values: '1x4 0x195'}
      - {series: 'ring_daemon_host_info{job="ring-daemon", instance="c:7980", host="host-3"}', values: '1x4 stale'}
    alert_rule_test:
      - eval_time: 10m
        alertname: RingClusterDown
        exp_alerts:
          - exp_labels: {job: ring-daemon, severity: critical}
            exp_annotations:
              summary: "No daemon of ring-daemon can be scraped. All work may have stopped."
              description: "The cluster is gone, or Prometheus can't reach it."
              runbook: "docs/runbooks.md#prometheus-cant-scrape-a-daemon"
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 3h
        exp_samples: [{labels: '{alertname="RingClusterDown"}', value: 1}]

  - name: so is one whose targets have vanished
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x4 stale'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="RingClusterDown"}', value: 1}]

  - name: two leaders that don't miss each other
    interval: 1m
    input_series:
      - {series: 'up{job="ring-daemon", instance="a:7980"}', values: '1x200'}
      - {series: 'up{job="ring-daemon", instance="b:7980"}', values: '1x200'}
      - {series: 'ring_daemon_leader{job="ring-daemon", instance="a:7980", name="default"}', values: '1x20'}
      - {series: 'ring_daemon_leader{job="ring-daemon", instance="b:7980", name="default"}', values: '1x20'}
      - {series: 'ring_daemon_problem_active{job="ring-daemon", instance="a:7980", code="host_down", level="critical", subject="host-2", host="host-2"}', values: '1x9 stale'}
    alert_rule_test:
      - eval_time: 12m
        alertname: RingTwoLeaders
        exp_alerts:
          - exp_labels: {job: ring-daemon, name: default, severity: critical}
            exp_annotations:
              summary: "2 daemons lead ring default. Work may run twice."
              description: "They don't know of each other. Restore the network, or compare their seeds and cluster_label."
              runbook: "docs/runbooks.md#network-partition"
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples: [{labels: '{alertname="RingProblem"}', value: 1}]

  - name: a pair that keeps changing its replica
    interval: 1m
    input_series:
      - {series: 'ha_tracker_elected_replica_changes_total{job="ring-daemon", instance="a:7980", user="ops", cluster="eu"}', values: '0x60 1 2 3 4 5x60'}
    alert_rule_test:
      - eval_time: 70m
        alertname: PrometheusReplicaFlaps
        exp_alerts:
          - exp_labels: {user: ops, cluster: eu, severity: warning}
            exp_annotations:
              summary: "cluster eu changed its Prometheus replica 5 times in an hour"
              description: "Each change can leave a gap in the data. The page /ha of any daemon shows the replicas."
              runbook: "docs/runbooks.md#prometheusreplicaflaps"
