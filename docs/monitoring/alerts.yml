# Alert rules for ring-daemon; README.md beside this file says how to use them, alerts_test.yml tests them.
# The annotation "runbook" is a path that every daemon serves, as in http://127.0.0.1:7980/docs/runbooks.md.
# Jobs begin with "ring-daemon". If you monitor several clusters, each needs a job of its own.
groups:
  - name: ring-daemon
    rules:
      # The daemons judge their problems themselves. If they disagree on a level, the worse one counts.
      - alert: RingProblem
        expr: >-
          group by (job, code, subject, host, level) (ring_daemon_problem_active{level="critical"})
          or on (job, code, subject, host)
          group by (job, code, subject, host, level) (ring_daemon_problem_active)
        for: 30s
        labels:
          severity: "{{ $labels.level }}"
        annotations:
          summary: >-
            {{ if eq $labels.code "host_down" }}{{ $labels.subject }} is down.
            {{ if eq $labels.level "critical" }}Work has stopped, or may run twice.{{ else }}Work goes on.{{ end }}
            {{- else }}{{ $labels.code }}{{ with $labels.subject }}: {{ . }}{{ end }}
            {{- if and $labels.host (ne $labels.host $labels.subject) }} on {{ $labels.host }}{{ end }}{{ end }}
          description: >-
            "ring-daemon status" and the page /health say what is wrong and what to do.
            Reported by{{ range printf "topk(5, ring_daemon_problem_active{job=%q, code=%q, subject=%q, host=%q})"
            $labels.job $labels.code $labels.subject $labels.host | query | sortByLabel "instance" }} {{ .Labels.instance }}{{ end }}.
          runbook: "docs/runbooks.md#{{ $labels.code }}"

      # No daemon can report the rest.
      - alert: RingClusterDown
        expr: group by (job) (present_over_time(up{job=~"ring-daemon.*"}[1h])) unless on (job) up == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No daemon of {{ $labels.job }} can be scraped. All work may have stopped."
          description: "The cluster is gone, or Prometheus can't reach it."
          runbook: "docs/runbooks.md#prometheus-cant-scrape-a-daemon"

      # Remembers each target's host for as long as the target exists.
      - record: instance:ring_daemon_host:last
        expr: >-
          group by (job, instance, host) (ring_daemon_host_info)
          or on (job, instance)
          (group by (job, instance, host) (last_over_time(instance:ring_daemon_host:last[1h])) and on (job, instance) up)

      # A target that was never scraped has no host yet, so its address is compared too.
      - alert: RingDaemonDown
        expr: >-
          max_over_time(up{job=~"ring-daemon.*"}[90s]) == 0 and on (job) up == 1
          unless on (job, instance) (instance:ring_daemon_host:last and on (job, host) ring_daemon_host_absent)
          unless on (job, instance) label_replace(group by (job, address) (ring_daemon_host_absent), "instance", "$1", "address", "(.+)")
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ with printf "instance:ring_daemon_host:last{job=%q, instance=%q}" $labels.job $labels.instance | query }}
            {{- . | first | label "host" }} at {{ end }}{{ $labels.instance }} can't be scraped.
          description: "The cluster doesn't miss this host. It has left or was forgotten, or only Prometheus can't reach it."
          runbook: "docs/runbooks.md#prometheus-cant-scrape-a-daemon"

      # While the sides of a partition still miss each other, they report that themselves.
      - alert: RingTwoLeaders
        expr: >-
          sum by (job, name) (ring_daemon_leader) > 1
          unless on (job) ring_daemon_problem_active{code=~"host_down|two_leaders"}
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} daemons lead ring {{ $labels.name }}. Work may run twice."
          description: "They don't know of each other. Restore the network, or compare their seeds and cluster_label."
          runbook: "docs/runbooks.md#network-partition"

      - alert: PrometheusReplicaFlaps
        expr: max by (user, cluster) (increase(ha_tracker_elected_replica_changes_total[1h])) > 3
        labels:
          severity: warning
        annotations:
          summary: "cluster {{ $labels.cluster }} changed its Prometheus replica {{ $value | humanize }} times in an hour"
          description: "Each change can leave a gap in the data. The page /ha of any daemon shows the replicas."
          runbook: "docs/runbooks.md#prometheusreplicaflaps"
