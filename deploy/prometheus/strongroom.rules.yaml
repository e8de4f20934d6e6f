groups:
  - name: strongroom
    rules:
      # Unreachable nodes export no series, so fall back on the scrape's own series.
      - alert: StrongroomNoLeader
        expr: >-
          (sum by (cluster) (strongroom_raft_is_leader) or sum by (cluster) (up{job="strongroom"}) * 0) == 0
        for: 10s
        labels: { severity: page }
        annotations:
          summary: The cluster has no leader
          description: Writes and linearizable reads stop.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/lost-majority.md#lost-quorum'
      - alert: StrongroomNotWatched
        expr: absent(up{job="strongroom"})
        for: 5m
        labels: { severity: page }
        annotations:
          summary: No node is scraped
          description: None of the other alerts can fire. Check the job strongroom in the configuration of Prometheus.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#nothing-is-scraped'
      - alert: StrongroomTwoLeaders
        expr: sum by (cluster) (strongroom_raft_is_leader) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Several nodes claim to be the leader
          description: A former leader that is cut off does so for a few seconds. A minute means a partition.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#the-leader-changes-although-no-node-failed'
      - alert: StrongroomLeaderFlaps
        expr: increase(strongroom_raft_leader_changes_total[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: The leader keeps changing
          description: Check disk and network latency, and the event loop of the voters.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#the-leader-changes-although-no-node-failed'
      - alert: StrongroomMemberCutOff
        expr: max_over_time(strongroom_raft_outcast_peers[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A member broke a rule of Raft and is ignored
          description: The log of {{ $labels.instance }} names the member and the rule.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-disk-was-lost-rolled-back-or-damaged'
      - alert: StrongroomVoterBehind
        expr: strongroom_raft_lag_seconds > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A voter lags behind the committed log
          description: Losing another one may stop writes. strongroom operator members list says how far {{ $labels.instance }} is behind.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#is-the-cluster-healthy'
      - alert: StrongroomNodeDown
        expr: up{job="strongroom"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A node is unreachable
          description: "{{ $labels.instance }} is down, or cut off from the monitoring."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-voter-went-down'
      - alert: StrongroomSealed
        expr: strongroom_seal_unsealed_ratio == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: A node is sealed
          description: "{{ $labels.instance }} does not serve. strongroom status says what it waits for."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/unseal.md#unseal-a-node'
      - alert: StrongroomCannotRestart
        expr: strongroom_seal_restart_ready_ratio == 0 and strongroom_seal_unsealed_ratio == 1
        for: 15m
        labels: { severity: page }
        annotations:
          summary: A node runs but could not unseal after a restart
          description: Repair the seal of {{ $labels.instance }} before anything restarts it.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/hsm-failures.md#what-to-watch'
      - alert: StrongroomBreakGlass
        expr: strongroom_seal_break_glass_ratio == 1
        labels: { severity: page }
        annotations:
          summary: A node was unsealed with shares although there is an HSM
          description: If none of you did that on {{ $labels.instance }}, seal the cluster. The root key is rotated once an HSM is back.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/hsm.md#break-glass'
      - alert: StrongroomNewShares
        expr: time() - strongroom_seal_new_shares_timestamp_seconds < 86400
        labels: { severity: page }
        annotations:
          summary: Shares of the root key were replaced or removed
          description: The old shares are invalid. If none of you did that, somebody may have all of the new ones. strongroom status says since when.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/hsm.md#custodians'
      - alert: StrongroomSlotBroken
        expr: strongroom_seal_slot_ok_ratio == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A seal slot cannot decrypt the root key
          description: strongroom status says why.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/hsm-failures.md#when-a-call-fails'
      - alert: StrongroomSealWrapClosed
        expr: strongroom_seal_wrap_closed == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Seal-wrapped mounts are unavailable on a node
          description: No HSM has decrypted their key for {{ $labels.instance }} for an hour, or since it started. strongroom status says why.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/hsm.md#seal-wrapped-mounts'
      - alert: StrongroomOutOfService
        expr: strongroom_integrity_out_of_service == 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: A node does not finish rebuilding its state
          description: The log of {{ $labels.instance }} says why.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-nodes-state-is-damaged-or-differs-from-the-others'
      - alert: StrongroomStateRebuilt
        expr: increase(strongroom_integrity_rebuilds_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: A node found its state damaged and rebuilt it
          description: Find out why. The disk or memory of {{ $labels.instance }} may do it again.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-nodes-state-is-damaged-or-differs-from-the-others'
      - alert: StrongroomStatesDiffer
        expr: strongroom_integrity_unresolved == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Voters differ, and no majority shows which is wrong
          description: All stay in service until you have found the one that was tampered with.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-nodes-state-is-damaged-or-differs-from-the-others'
      - alert: StrongroomStateNotVerified
        expr: time() - strongroom_integrity_verify_timestamp_seconds > 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: A node has not verified its whole state for a day
          description: If verifyEveryMs is more than some hours, raise the threshold of this rule.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/troubleshooting.md#a-nodes-state-is-damaged-or-differs-from-the-others'
      - alert: StrongroomReplicaStale
        expr: max by (cluster, region) (strongroom_replication_lag_seconds) > 10
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Read replicas exceed their staleness limit
          description: "A replica in {{ $labels.region }} is cut off or behind. It refuses reads, unless the consistency setting allows that age."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/concepts/replication.md#lag'
      - alert: StrongroomAuditFails
        expr: increase(strongroom_audit_failures_total[5m]) > 0
        labels: { severity: page }
        annotations:
          summary: Audit records cannot be written
          description: Requests on {{ $labels.instance }} are refused until a sink accepts records again.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/audit.md#when-a-sink-fails'
      - alert: StrongroomAuditChainWrong
        expr: >-
          increase(strongroom_audit_heads_refused_total[15m]) > 0
          or increase(strongroom_audit_wrong_heads_total[15m]) > 0
        labels: { severity: page }
        annotations:
          summary: An audit chain was rolled back, or its head has an invalid signature
          description: Keep the files of the node as evidence and run audit verify.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/audit.md#how-tampering-shows'
      - alert: StrongroomSlowDisk
        expr: >-
          histogram_quantile(
            0.99, sum by (cluster, instance, le) (rate(strongroom_raft_fsync_seconds_bucket[5m]))
          ) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Syncing the Raft log is slow
          description: "A sync takes over 100 ms on {{ $labels.instance }}, which delays writes."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#a-node-is-slow'
      - alert: StrongroomEventLoopSlow
        expr: nodejs_eventloop_lag_p99_seconds{job="strongroom"} > 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The event loop of a node is delayed
          description: Heartbeats of {{ $labels.instance }} are late. Check its load.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#a-node-is-slow'
      - alert: StrongroomBackupTooOld
        expr: >-
          time() - max by (cluster) (strongroom_backup_proved_timestamp_seconds)
          > max by (cluster) (strongroom_backup_proved_age_max_seconds)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The last verified backup is too old
          description: strongroom status says why.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/backups.md#when-backups-fail'
      - alert: StrongroomBackupPartlyUnreadable
        expr: max by (cluster) (strongroom_backup_unreadable_records) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Some records of the last verified backup cannot be decrypted
          description: strongroom doctor names them.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/damaged-records.md#find-them'
      - alert: StrongroomClockWrong
        expr: strongroom_clock_error_seconds != 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The clock of a node's machine is wrong
          description: "{{ $labels.instance }} uses the time of the other voters. Correct its clock before you restart it."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/clocks.md#when-one-nodes-clock-is-wrong'
      - alert: StrongroomCertificateEnds
        expr: strongroom_certificate_end_timestamp_seconds - time() < 20 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: A node does not renew its certificate
          description: "{{ $labels.instance }} should have renewed it long ago."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/tls.md#tls-certificates-of-nodes'
      - alert: StrongroomApiCertificateEnds
        expr: strongroom_api_certificate_end_timestamp_seconds - time() < 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate for clients expires soon
          description: "Nobody has renewed the files of api.tls on {{ $labels.instance }}."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/reference/configuration.md#your-own-tls-certificate'
      - alert: StrongroomCaKeyLost
        expr: max by (cluster) (strongroom_ca_key_lost) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: The key of the cluster's CA cannot be decrypted
          description: No node can join, and the cluster stops when its certificates expire. Run strongroom operator rotate ca.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/tls.md#replacing-the-ca'
      - alert: StrongroomOldEpochStays
        expr: count by (cluster) (max by (cluster, epoch) (strongroom_barrier_epoch_records) > 0) > 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: Secrets are still encrypted under an older epoch of the keyring
          description: A rotation does not finish. The log of the leader names records that cannot be decrypted.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/key-rotation.md#rotate-the-keyring'
      - alert: StrongroomConnectionsNearLimit
        expr: strongroom_connections / strongroom_connections_max > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A port is near its connection limit
          description: "The {{ $labels.port }} port of {{ $labels.instance }} will soon close new ones."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/reference/configuration.md#limits'
      - alert: StrongroomConnectionsRefused
        expr: increase(strongroom_connections_refused_total{because!="silent"}[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A port closes connections because it has too many
          description: "{{ $labels.instance }} has too many on its {{ $labels.port }} port. Its log says from where."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/reference/configuration.md#limits'
      - alert: StrongroomManyStrangers
        expr: increase(strongroom_audit_counted_refusals_total[10m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Too many unauthenticated requests to audit one by one
          description: "A client without a valid token keeps calling {{ $labels.instance }}. Its audit log counts them by address."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/monitoring.md#many-unauthenticated-requests'
      - alert: StrongroomLeasesOverdue
        expr: max by (cluster) (strongroom_lease_overdue) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Expired leases are not revoked, and their credentials still work
          description: A database or another server is unreachable, or refuses. strongroom lease list --stuck says which, and why.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/access/tokens.md#when-the-other-system-is-down'
      - alert: StrongroomOnHold
        expr: max by (cluster) (strongroom_restore_on_hold) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A restored cluster rotates no password, renews no public certificate and revokes no restored lease
          description: If the cluster that took the snapshot is gone, run strongroom restore release-cluster.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/gone-or-wrong.md#restore-into-a-new-cluster'
      - alert: StrongroomTenantNearLimit
        expr: max by (cluster, tenant, limit) (strongroom_tenant_usage_ratio) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A tenant is near a limit of its profile
          description: "{{ $labels.tenant }} uses over 90 % of its {{ $labels.limit }}. strongroom namespace usage shows the numbers."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/operations/tenants.md#see-who-uses-what'
      # Counts only named programs. One with an old password fails once the server rejects it.
      - alert: StrongroomProgramLags
        expr: max by (cluster) (strongroom_drift_oldest_lag_seconds) > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A program still has an older version of a secret that was changed
          description: strongroom drift --all says which one. Restart it.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/leaks-and-offboarding.md#who-has-which-version'
      - alert: StrongroomRotationsFail
        expr: sum by (cluster) (increase(strongroom_rotations_total{result="failed"}[3h])) >= 2
        labels: { severity: warning }
        annotations:
          summary: A secret cannot be rotated
          description: Applications keep the value that works. strongroom rotation list MOUNT says which, and why.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/secrets/secret-rotation.md#when-a-rotation-fails'
      - alert: StrongroomEndsSoon
        expr: max by (cluster, kind) (strongroom_ending_soon{within="2d"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Something expires within two days, and no program renews it
          description: "It is a {{ $labels.kind }}. strongroom inventory --ending says which."
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/secrets/inventory.md#expiry-warnings'
      - alert: StrongroomKmipCertificateExpires
        expr: max by (cluster) (strongroom_ending_soon{kind="kmip-certificate"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A KMIP certificate has expired, or expires within 30 days
          description: A database cannot start without it. strongroom inventory --ending says which.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/engines/kmip.md#renew-a-certificate'
      - alert: StrongroomLeakOpen
        expr: max by (cluster) (strongroom_leaks_open) > 0
        for: 1h
        labels: { severity: page }
        annotations:
          summary: A secret leaked and can still be used
          description: strongroom list sys/leaks/found says which. Replace it with strongroom leaked.
          runbook: '{{ or $externalLabels.strongroom_manual (print $externalURL "/user") }}/docs/guides/problems/leaks-and-offboarding.md#revoke-a-leaked-password-or-token'
