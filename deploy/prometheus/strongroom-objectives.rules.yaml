# Burn-rate alerts. The objectives, and their error budgets over 30 days:
#   Available         99.95 % of the time     0.0005
#   Fetches           99.9 % succeed          0.001
#   Fetches           95 % within 200 ms      0.05
# Both windows must exceed the rate. The long one shows that the problem matters, the short one that it continues.
groups:
  - name: strongroom-objectives
    rules:
      # Unreachable nodes export no series, so fall back on the scrape's own series.
      - record: strongroom:unserved:ratio
        expr: >-
          1 - (
            max by (cluster) (strongroom_serving_ratio)
            or max by (cluster) (up{job="strongroom"}) * 0
          )
      - record: strongroom:fetches:rate5m
        expr: sum by (cluster) (rate(strongroom_fetches_total{outcome!="refused"}[5m]))
      - record: strongroom:failed_fetches:rate5m
        expr: sum by (cluster) (rate(strongroom_fetches_total{outcome="failed"}[5m]))
      - record: strongroom:answered_fetches:rate5m
        expr: sum by (cluster) (rate(strongroom_fetch_seconds_count[5m]))
      - record: strongroom:slow_fetches:rate5m
        expr: >-
          sum by (cluster) (rate(strongroom_fetch_seconds_count[5m]))
          - sum by (cluster) (rate(strongroom_fetch_seconds_bucket{le="0.2"}[5m]))
      - alert: StrongroomUnavailable
        expr: >-
          (
            avg_over_time(strongroom:unserved:ratio[1h]) > 14.4 * 0.0005
            and avg_over_time(strongroom:unserved:ratio[5m]) > 14.4 * 0.0005
            or
            avg_over_time(strongroom:unserved:ratio[6h]) > 6 * 0.0005
            and avg_over_time(strongroom:unserved:ratio[30m]) > 6 * 0.0005
          )
          and sum_over_time(strongroom:unserved:ratio[30m]) >= 3
        labels: { severity: page }
        annotations:
          summary: No node serves clients, or none did for a while
          description: At this rate, the 30-day error budget is used up within days.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#clients-are-not-served'
      - alert: StrongroomOftenUnavailable
        expr: >-
          avg_over_time(strongroom:unserved:ratio[3d]) > 0.0005
          and avg_over_time(strongroom:unserved:ratio[6h]) > 0.0005
        labels: { severity: warning }
        annotations:
          summary: Short outages exceed the error budget of 99.95 % availability
          description: No single one was long. Look for what they have in common.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#clients-are-not-served'
      - alert: StrongroomFetchesFail
        expr: >-
          (
            avg_over_time(strongroom:failed_fetches:rate5m[1h])
            > 14.4 * 0.001 * avg_over_time(strongroom:fetches:rate5m[1h])
            and avg_over_time(strongroom:failed_fetches:rate5m[5m])
            > 14.4 * 0.001 * avg_over_time(strongroom:fetches:rate5m[5m])
            or
            avg_over_time(strongroom:failed_fetches:rate5m[6h])
            > 6 * 0.001 * avg_over_time(strongroom:fetches:rate5m[6h])
            and avg_over_time(strongroom:failed_fetches:rate5m[30m])
            > 6 * 0.001 * avg_over_time(strongroom:fetches:rate5m[30m])
          )
          and sum by (cluster) (increase(strongroom_fetches_total{outcome="failed"}[1h])) >= 10
        labels: { severity: page }
        annotations:
          summary: Programs do not get their secrets
          description: Fetches fail because of the vault, more often than the 99.9 % objective allows.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#fetches-fail'
      - alert: StrongroomFetchesOftenFail
        expr: >-
          avg_over_time(strongroom:failed_fetches:rate5m[3d])
          > 0.001 * avg_over_time(strongroom:fetches:rate5m[3d])
          and avg_over_time(strongroom:failed_fetches:rate5m[6h])
          > 0.001 * avg_over_time(strongroom:fetches:rate5m[6h])
          and sum by (cluster) (increase(strongroom_fetches_total{outcome="failed"}[6h])) >= 10
        labels: { severity: warning }
        annotations:
          summary: More fetches fail than the 99.9 % objective allows
          description: The failure rate is low but steady. Most clients retry and notice nothing.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#fetches-fail'
      - alert: StrongroomFetchesSlow
        expr: >-
          (
            avg_over_time(strongroom:slow_fetches:rate5m[1h])
            > 14.4 * 0.05 * avg_over_time(strongroom:answered_fetches:rate5m[1h])
            and avg_over_time(strongroom:slow_fetches:rate5m[5m])
            > 14.4 * 0.05 * avg_over_time(strongroom:answered_fetches:rate5m[5m])
            or
            avg_over_time(strongroom:slow_fetches:rate5m[6h])
            > 6 * 0.05 * avg_over_time(strongroom:answered_fetches:rate5m[6h])
            and avg_over_time(strongroom:slow_fetches:rate5m[30m])
            > 6 * 0.05 * avg_over_time(strongroom:answered_fetches:rate5m[30m])
          )
          and avg_over_time(strongroom:slow_fetches:rate5m[1h]) * 3600 >= 10
        labels: { severity: page }
        annotations:
          summary: Most programs wait long for their secrets
          description: Fetches take over 200 ms, far more often than one in twenty.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#a-node-is-slow'
      - alert: StrongroomFetchesOftenSlow
        expr: >-
          avg_over_time(strongroom:slow_fetches:rate5m[3d])
          > 0.05 * avg_over_time(strongroom:answered_fetches:rate5m[3d])
          and avg_over_time(strongroom:slow_fetches:rate5m[6h])
          > 0.05 * avg_over_time(strongroom:answered_fetches:rate5m[6h])
          and avg_over_time(strongroom:slow_fetches:rate5m[6h]) * 21600 >= 10
        labels: { severity: warning }
        annotations:
          summary: More than one fetch in twenty takes over 200 ms
          description: This has lasted for hours, and clients may notice.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#a-node-is-slow'
      # Too rare for a rate: each one counts.
      - alert: StrongroomEmergencyUsed
        expr: sum by (cluster) (increase(strongroom_emergency_steps_total{event="used"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Emergency access is in use
          description: strongroom emergency list says who, and why. Review what was done once the access has ended.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/access/emergency-access.md#emergency-access'
