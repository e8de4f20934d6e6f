import type { Payload } from '../../lib/index.ts';
import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import type { UpFlags } from '../up/up.ts';

const dataFlag = { '--data <folder>': flag.text('folder for all data', { preset: '.strongroom' }) };

// The code for `up` is loaded on demand, because only a local cluster needs the client, a node's configuration and
// HSMs.
const loadCluster = () => import('../up/up.ts');

/** Commands for a cluster on this machine, with one process for each node. */
export const upCommands: CommandTable = {
  up: {
    about: 'start a local cluster and show its state until Ctrl-C',
    // Most flags have no defaults, because missing ones are taken from an existing cluster.
    flags: {
      '--voters <count>': flag.count('number of voters (3)', { range: [1, 9] }),
      '--replica <region=count...>': 'number of read replicas in a region (eu-west=1 us-east=1)',
      '--no-replica': 'without read replicas',
      '--no-replicas': 'without read replicas',
      '--base-port <port>': flag.count('first port; each node uses three (8200)', {
        range: [1, 65_000],
      }),
      '--kmip-port <port>': flag.count(
        'also serve KMIP; each node uses one port, from this one on',
        { range: [1, 65_000] },
      ),
      ...dataFlag,
      '--seal <kind>': 'pkcs11 (SoftHSM), shamir or dev; default: pkcs11 where it is installed',
      '--detach': flag.switch('run in the background; stop it with "strongroom down"', {
        preset: false,
      }),
      '--insecure-plaintext': 'no TLS for clients; for development only',
      '--restore <file>': 'start with the data of a snapshot, or of the last backup in a folder',
      '--rehearsal': 'with --restore: run no jobs for expiry, rotation and sync',
      '--shares-from <@file...>': 'key shares from the time of the backup, one per file',
      '--with <server>': flag.text('also start a server for which the vault creates logins', {
        choices: ['postgres'],
      }),
      '--tick-ms <ms>': flag.count("Raft's unit of time", { range: [5, 5000] }),
    },
    isLocal: true,
    start: async ({ io, options }) =>
      (await loadCluster()).up(io, options.values as Payload & UpFlags),
  },
  down: {
    about: 'stop the local cluster',
    flags: dataFlag,
    isLocal: true,
    start: async ({ io, options }) => (await loadCluster()).down(io, options.text('data') ?? ''),
  },
};
