# Prometheus rules for the /metrics page of every server's store port, scraped as the job
# "martlet". With several clusters, add your cluster label to each aggregation.
groups:
- name: martlet
  rules:
  - alert: MartletBackupIsOld
    expr: >-
      time() - max by (job, target) (martlet_backup_last_success_timestamp_seconds)
      > on (job) group_left 2 * max by (job) (martlet_backup_interval_seconds)
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The newest {{ $labels.target }} backup is older than two intervals.
  - alert: MartletStoreAlarm
    expr: max by (job, type) (martlet_store_alarms) > 0
    labels: {severity: critical}
    annotations:
      summary: The store has raised the alarm {{ $labels.type }}.
  - alert: MartletCertificateExpires
    expr: martlet_certificate_expiration_timestamp_seconds - time() < 30 * 86400
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.file }} on {{ $labels.instance }} expires within 30 days."
  - alert: MartletMemberIsDown
    expr: >-
      sum by (job) (etcd_server_has_leader{job="martlet"} * (1 - etcd_server_is_learner))
      < max by (job) (martlet_store_voters)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A voting member is down or cut off.
  - alert: MartletHasNoQuorum
    expr: absent(etcd_server_is_leader{job="martlet"} == 1)
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: The store has no leader, so the cluster takes no writes.
