import type { CommandTable } from '../../command-table.ts';
import { flag } from '../../input/flag.ts';
import { printed } from '../../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../../vault-compat/form.ts';
import { onDemand } from '../../vault-compat/on-demand.ts';
import { nodeId } from '../node-id.ts';
import { autopilotCommands } from './autopilot.ts';
import { backupCommand } from './backup.ts';
import { checkHsmCommand } from './check-hsm.ts';
import { checkMachineCommand } from './check-machine.ts';
import { compromiseCommands } from './compromise.ts';
import { consentCommand } from './consent.ts';
import { consistencyCommands } from './consistency.ts';
import { damagedCommands } from './damaged.ts';
import { declareGoneCommand } from './declare-gone.ts';
import { dualControlCommands } from './dual-control.ts';
import { generateRootCommand } from './generate-root.ts';
import { membersCommands, raftCommands } from './members.ts';
import { recoverCommand } from './recover.ts';
import { regionsCommands } from './regions.ts';
import { rekeyCommands } from './rekey.ts';
import { rotateCommands, slotCommands } from './rotate.ts';
import { salvageCommand } from './salvage.ts';
import { scrubCommand } from './scrub.ts';
import { sealCommands } from './seal.ts';
import { snapshotCommands } from './snapshot.ts';
import { switchRegionCommand } from './switch-region.ts';
import { verifyCommand } from './verify.ts';

const keyStatusCommand: CommandTable = {
  'operator key-status': {
    about: 'show the version of the data key and the id of the root key',
    operation: 'seal.status',
    print: (cli, { keyringEpoch, rootId }) =>
      cli.printResponse({ keyringEpoch, rootId }, { keyring_epoch: keyringEpoch, root_id: rootId }),
    vault: vaultForm({
      about: 'show which encryption key is in use, and since when',
      flags: printed,
      run: onDemand('keyStatus'),
    }),
  },
};

const clusterCommands: CommandTable = {
  'operator usage': vaultOnly({
    about: 'count the active clients of each namespace',
    flags: {
      format: printed.format,
      'start-time': flag.text('the first month, such as 2026-01'),
      'end-time': flag.text('the last month'),
    },
    run: onDemand('usage'),
    failure: 'retrieving client counts',
  }),
  'operator finish-upgrade': {
    about: 'allow the data format of the new release, which ends the way back',
    operation: 'cluster.finishUpgrade',
    refusal: () =>
      'Cannot finish the upgrade without --yes: afterwards, the cluster cannot go back to a release with an older data format',
    print: (cli, response) =>
      cli.print({
        document: response,
        table: () =>
          response.isChanged
            ? `Finished the upgrade: the cluster now has data format ${response.dataFormat}\n`
            : `Nothing to finish: data format ${response.dataFormat} is the newest of this release, and is already allowed\n`,
      }),
  },
  'operator step-down': {
    about: 'transfer leadership to another voter',
    flags: { '--to <node>': 'id or name of the node; default: the best follower' },
    operation: 'cluster.stepDown',
    request: async (cli) => {
      const to = cli.options.text('to');
      return { node: to === undefined ? 0 : await nodeId(cli, to) };
    },
    done: () => 'Leadership handed over',
    vault: vaultForm({
      about: 'transfer leadership to another node',
      async run(c) {
        await c.api.send('PUT', 'sys/step-down');
        c.out.line(`Success! Stepped down: ${c.api.address.origin}`);
      },
    }),
  },
};

/** The commands below the headings of `operator --help`. */
export const operatorSections: Readonly<Record<string, readonly CommandTable[]>> = {
  'Seal and unseal:': [sealCommands, slotCommands, checkHsmCommand, checkMachineCommand],
  'Back up and restore:': [backupCommand, snapshotCommands('operator')],
  'Manage and upgrade nodes:': [membersCommands, clusterCommands, raftCommands, autopilotCommands],
  'Manage regions:': [regionsCommands, consistencyCommands, switchRegionCommand],
  'Replace keys:': [keyStatusCommand, rotateCommands, rekeyCommands, compromiseCommands],
  'Act with custodians:': [dualControlCommands, consentCommand, generateRootCommand],
  'Check and erase stored data:': [verifyCommand, damagedCommands, scrubCommand],
  'Recover from lost nodes:': [recoverCommand, salvageCommand, declareGoneCommand],
};

export const operatorCommands: CommandTable = Object.assign(
  { operator: { about: 'unseal, back up and restore the cluster; manage its nodes and keys' } },
  ...Object.values(operatorSections).flat(),
);
