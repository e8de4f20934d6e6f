import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';

const path = { '[path]': 'a namespace, a mount or a folder of secrets; default: everything' };
const withKeys = {
  '--with-keys': "also keys and write-only secrets, which needs the custodians' consent",
};
const remote = {
  '--to-token <source>': '@FILE, env:NAME or "-" with a token for it; otherwise prompted for',
  '--to-ca-cert <file>': 'its CA',
};
const noPolicy =
  'it needs to read everything that it exports; see "Export from Strongroom" in the manual';

/** The ways out. Their names begin with "to-", because `export PATH` writes a secret as a file. */
export const exportCommands: CommandTable = {
  'export to-archive': {
    about: 'export into a file that is encrypted with age',
    args: { '<file>': 'a new file, or "-" for standard output', ...path },
    flags: {
      '--recipient <key>': flag.list('a public key of age that can open it; can be repeated', {
        isRequired: true,
        needsItems: true,
      }),
      ...withKeys,
    },
    noPolicy,
    run: async (cli, file, what) => (await load(cli)).toArchive(cli, file, what),
  },
  'export to-vault': {
    about: 'export into a running Vault or OpenBao; repeat it until you switch over',
    args: { '<url>': 'the other vault, as https://HOST:PORT', ...path },
    flags: {
      ...remote,
      '--to-namespace <path>': 'its namespace that receives the export',
      ...withKeys,
      '--verify': 'only verify that the other vault has the same data',
      '--overwrite': 'also replace what is different there, including the versions of a secret',
      '--accept-policy <name>': flag.list(
        'let the holders of this policy, or of all with "*", gain access through the export; can be repeated',
      ),
    },
    noPolicy,
    run: async (cli, url, what) => (await load(cli)).toVault(cli, url, what),
  },
  'export to-cluster': {
    about: 'copy or move into another Strongroom cluster, with keys and logins',
    args: { '<address>': 'its nodes as HOST:PORT, separated by commas', ...path },
    flags: {
      ...remote,
      '--as <path>': 'the path of the copy there; default: the same',
      '--move': 'move a namespace with its tokens and leases, and redirect its requests',
      '--redirect-to <url>': "the other cluster's address for clients; default: its first node",
      '--cancel': 'delete what an unfinished transfer has stored, and end its move',
    },
    noPolicy,
    run: async (cli, address, what) => (await load(cli)).toCluster(cli, address, what),
  },
};

/** Rejects the flags of `export PATH`, which the parser accepts here, too. Ignoring `--mount` would export everything. */
async function load({ options }: Cli) {
  const foreign = ['mount', 'out', 'force', 'skip-unreadable'].find((name) => options.has(name));
  if (foreign !== undefined) throw usageError(`--${foreign} is only for "export PATH"`);
  const { toArchive, toVault } = await import('../export/run-export.ts');
  const { toCluster } = await import('../export/run-transfer.ts');
  return { toArchive, toVault, toCluster };
}
