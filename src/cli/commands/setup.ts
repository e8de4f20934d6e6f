import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';

export const setupCommand: CommandTable = {
  setup: {
    about: 'make this machine a node: configure and start the service, and found or join a cluster',
    flags: {
      '--host <name>': flag.text(
        'the name or address at which clients and other nodes reach this machine',
        { isRequired: true },
      ),
      '--node-region <region>':
        'region of the first node; the others get theirs from the join token',
      '--hsm-module <file>': "the HSM's PKCS#11 library",
      '--hsm-token <label>': 'the token in the HSM, which all nodes share',
      '--hsm-pin <source>': '"-" (standard input), @FILE or env:NAME; prompted for if omitted',
      '--hsm-group <group>': 'a group that the service needs to use the HSM',
      '--invite <host...>': 'on the first node: write a join token for each of these machines',
      '--join <file>': 'join the cluster at --address and --ca-cert with this token',
    },
    isLocal: true,
    run: async (cli) => (await import('../setup/setup.ts')).setUp(cli),
  },
};
