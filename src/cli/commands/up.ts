import { Command, InvalidArgumentError, Option } from 'commander';
import type { CliIo } from '../io.ts';
import type { UpFlags } from '../up/up.ts';

const DATA = '.strongroom';

// The code for `up` is loaded on demand, because only a local cluster needs the client, a node's configuration and
// HSMs.
const loadCluster = () => import('../up/up.ts');

/** `strongroom up`: starts a cluster on this machine, with one process for each node. */
export function upCommand(io: CliIo): Command {
  return (
    new Command('up')
      .description('start a local cluster and show its state until Ctrl-C')
      // These options have no defaults, because missing ones are taken from an existing cluster.
      .option('--voters <count>', 'number of voters (3)', count(1, 9))
      .option(
        '--replica <region=count...>',
        'number of read replicas in a region (eu-west=1 us-east=1)',
      )
      .option('--no-replica', 'without read replicas')
      .option('--no-replicas', 'without read replicas')
      .option('--base-port <port>', 'first port; each node uses three (8200)', count(1, 65_000))
      .option('--data <folder>', 'folder for all data', DATA)
      .option(
        '--seal <kind>',
        'pkcs11 (SoftHSM), shamir or dev; default: pkcs11 where it is installed',
      )
      .option('--detach', 'return when it is running; stop it with "strongroom down"', false)
      .option('--insecure-plaintext', 'no TLS for clients; for development only')
      .option(
        '--restore <file>',
        'start with the data of a snapshot, or of the last backup in a folder',
      )
      .option('--shares-from <@file...>', 'key shares of that time, each in a file')
      .addOption(
        new Option('--with <server>', 'also start a server whose logins the vault makes').choices([
          'postgres',
        ]),
      )
      .option('--tick-ms <ms>', "Raft's unit of time", count(5, 5000))
      .action(async (_own: unknown, command: Command) => {
        // The global options are included, because commander gives a flag that both levels have to the program.
        const { up } = await loadCluster();
        await up(io, command.optsWithGlobals<UpFlags>());
      })
  );
}

/** `strongroom down`: stops a cluster that `up --detach` has started. */
export function downCommand(io: CliIo): Command {
  return new Command('down')
    .description('stop the local cluster')
    .option('--data <folder>', 'folder for all data', DATA)
    .action(async ({ data }: { readonly data: string }) => {
      const { down } = await loadCluster();
      await down(io, data);
    });
}

function count(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`Give a whole number from ${min} to ${max}.`);
  };
}
