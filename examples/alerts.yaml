# Prometheus rules for the /metrics page of every server's API port, under any job name. With
# several clusters, add your cluster label to each aggregation, and repeat MartletHasNoQuorum
# with a selector for each.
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
  # A witness is not scraped, so the servers report on it. Without such a report, as without
  # a quorum, the servers that answer are counted.
  - alert: MartletMemberIsDown
    expr: >-
      min by (job, member) (martlet_store_voter_up) == 0
      or (sum by (job) (martlet_store_in_quorum)
      < max by (job) (martlet_store_voters) unless on (job) martlet_store_voter_up)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The voting member {{ $labels.member }} is down or cut off.
  - alert: MartletHasNoQuorum
    expr: absent(martlet_store_in_quorum == 1)
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: No server reports a leader of the store, without which the cluster takes no writes.
  - alert: MartletNodeIsUnhealthy
    expr: max by (job) (martlet_cluster_faults{check="nodes"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A node is not Ready, or is short of a resource. Run martlet status.
  - alert: MartletPathIsBlocked
    expr: max by (job) (martlet_cluster_faults{check="probes"}) > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: Pods cannot reach DNS, the API or another host. Run martlet status.
  - alert: MartletNetworkIsNotEnforced
    expr: max by (job) (martlet_cluster_faults{check="enforcement"}) > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: A host cannot enforce a NetworkPolicy or keep its packet rules. Run martlet status.
  - alert: MartletClockIsWrong
    expr: max by (job) (martlet_cluster_faults{check="clocks"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A host's clock differs from the servers'. Run martlet status.
  - alert: MartletPodsGetNoSandbox
    expr: max by (job) (martlet_cluster_faults{check="sandboxes"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A node cannot start pods. Run martlet status.
  - alert: MartletClaimIsStranded
    expr: max by (job) (martlet_cluster_faults{check="volumes"}) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: A claim's data is on a removed node. Run martlet status.
  - alert: MartletWebhookIsDown
    expr: max by (job) (martlet_cluster_faults{check="webhooks"}) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: An admission webhook has no backend, so writes are refused. Run martlet status.
