import type { CommandTable } from '../command-table.ts';
import { wrongPinFlag } from './operator/check-hsm.ts';

export const setupCommand: CommandTable = {
  setup: {
    about: 'make this machine a node: configure and start the service, and found or join a cluster',
    args: { '[cluster-file]': 'describes all members; without one, the flags describe this node' },
    flags: {
      '--host <name>':
        "the name or address at which clients and other nodes reach this machine; with a cluster file, by default the machine's name",
      '--check': "only check this machine against the cluster file, with the service's rights",
      '--force': 'set it up from the cluster file although that check finds trouble',
      ...wrongPinFlag,
      '--node-region <region>':
        'region of the first node; the others get theirs from the join token',
      '--hsm-module <file>': "the HSM's PKCS#11 library",
      '--hsm-token <label>': 'the token in the HSM, which all nodes share',
      '--hsm-pin <source>': '"-" (standard input), @FILE or env:NAME; prompted for if omitted',
      '--hsm-group <group>': 'a group that the service needs to use the HSM',
      '--invite <host...>': 'on the first node: write a join token for each of these machines',
      '--join <file>': 'join with this token; without a cluster file, at --address and --ca-cert',
    },
    isLocal: true,
    run: async (cli, file?: string) =>
      file === undefined
        ? (await import('../setup/setup.ts')).setUp(cli)
        : (await import('../setup/set-up-member.ts')).setUpMember(cli, file),
  },
};
