import { invalidRequest } from '../../../lib/index.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import { type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { ClusterSetting } from '../../plugin/settings/cluster-setting.ts';
import { SingleRecord } from '../../records/single-record.ts';

const NO_EFFECT = 'No effect, because no member is ever removed automatically';

const fields = {
  cleanupDeadServers: { type: 'bool', about: 'Only false' },
  deadServerLastContactThresholdMs: { type: 'uint64', about: NO_EFFECT },
  lastContactThresholdMs: { type: 'uint64', about: NO_EFFECT },
  maxTrailingLogs: { type: 'uint64', about: NO_EFFECT },
  minQuorum: { type: 'uint32', about: NO_EFFECT },
  serverStabilizationTimeMs: { type: 'uint64', about: NO_EFFECT },
} as const satisfies MessageSpec;
type Autopilot = MessageOf<typeof fields>;

/** The default autopilot settings, which are those of Terraform's provider. */
const DEFAULTS: Autopilot = {
  cleanupDeadServers: false,
  deadServerLastContactThresholdMs: 86_400_000,
  lastContactThresholdMs: 10_000,
  maxTrailingLogs: 1_000,
  minQuorum: 3,
  serverStabilizationTimeMs: 10_000,
};

const setting = new SingleRecord<Autopilot>('autopilot');

/** Settings of Vault's autopilot, which tools write, read back and compare. */
export function autopilotOperations(): readonly Operation[] {
  const path = 'sys/storage/raft/autopilot/configuration';
  const config = new ClusterSetting(setting, { type: 'cluster', what: 'Autopilot', path });
  return [
    config.show(
      "Shows the stored settings of Vault's autopilot",
      fields,
      (stored) => stored ?? DEFAULTS,
    ),
    config.merge({
      summary: "Stores settings of Vault's autopilot for existing programs; they have no effect",
      fields,
      defaults: DEFAULTS,
      checked(wanted) {
        if (!wanted.cleanupDeadServers) return wanted;
        throw invalidRequest(
          'Cannot set cleanup_dead_servers: no member is ever removed automatically, see "strongroom operator members"',
        );
      },
    }),
  ];
}
