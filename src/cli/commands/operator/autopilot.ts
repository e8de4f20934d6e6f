import type { CommandTable } from '../../command-table.ts';
import { flag } from '../../input/flag.ts';
import { printed } from '../../vault-compat/flags.ts';
import { vaultOnly } from '../../vault-compat/form.ts';
import { onDemand } from '../../vault-compat/on-demand.ts';

/** Vault's commands for the health of nodes. */
export const autopilotCommands: CommandTable = {
  'operator raft autopilot state': vaultOnly({
    about: 'show the health of the nodes',
    flags: printed,
    run: onDemand('autopilotState'),
  }),
  'operator raft autopilot get-config': vaultOnly({
    about: 'show when nodes count as healthy',
    flags: printed,
    run: onDemand('autopilotConfig'),
  }),
  'operator raft autopilot set-config': vaultOnly({
    about: 'change the autopilot settings; nodes are never removed automatically',
    flags: {
      format: printed.format,
      'cleanup-dead-servers': flag.switch('remove dead nodes'),
      'last-contact-threshold': flag.duration(
        'the time without contact after which a node is unhealthy',
      ),
      'dead-server-last-contact-threshold': flag.duration(
        'the time without contact after which a node is dead',
      ),
      'max-trailing-logs': flag.count('the number of log entries that a healthy node may lag'),
      'min-quorum': flag.count('the minimum number of nodes'),
      'server-stabilization-time': flag.duration('how long a new node must be stable'),
    },
    async run(c) {
      const { options } = c;
      const request = {
        cleanup_dead_servers: options.value('cleanup-dead-servers'),
        last_contact_threshold: options.text('last-contact-threshold'),
        dead_server_last_contact_threshold: options.text('dead-server-last-contact-threshold'),
        max_trailing_logs: options.number('max-trailing-logs'),
        min_quorum: options.number('min-quorum'),
        server_stabilization_time: options.text('server-stabilization-time'),
      };
      const { body } = await c.api.send(
        'POST',
        'sys/storage/raft/autopilot/configuration',
        request,
      );
      if (body !== undefined) await c.out.envelope(body);
    },
  }),
};
