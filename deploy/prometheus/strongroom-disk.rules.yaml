groups:
  - name: strongroom-disk
    rules:
      - alert: StrongroomDiskFillsUp
        expr: strongroom_disk_free_bytes < strongroom_disk_warn_bytes
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A node's disk is filling up
          description: "The {{ $labels.folder }} folder of {{ $labels.instance }} is low on space. Free some before writes are refused."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-disk-fills-up'
      - alert: StrongroomDiskFull
        expr: strongroom_disk_free_bytes < strongroom_disk_refuse_bytes
        for: 10s
        labels: { severity: page }
        annotations:
          summary: A disk is nearly full, and its node refuses new data
          description: "The {{ $labels.folder }} folder of {{ $labels.instance }}."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-disk-fills-up'
