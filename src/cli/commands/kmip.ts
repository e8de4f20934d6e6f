import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';

export const kmipCommands: CommandTable = {
  kmip: { about: 'hold the keys of encrypted databases and storage' },
  'kmip connect': {
    about: "create a client's scope, role and certificate, and print its configuration",
    args: {
      '<client>':
        'mongodb, percona-mongodb, mongodb-driver, mysql, percona-mysql, pg-tde, ceph, barbican, pykmip, vsphere, synology, veeam or other',
      '<scope>': 'a name for its keys, which all clients of the scope share',
    },
    flags: {
      '--out <folder>': 'where to write the certificates and the key (kmip-SCOPE-ROLE)',
      '--client-folder <path>': "where that folder will be on the client's machine",
      '--server <addresses>':
        'HOST[:PORT] at which the client reaches the vault, separated by commas; default: the nodes with a KMIP port',
      '--role <name>': "the role; default: the client's name",
      '--ttl <duration>': flag.duration("the lifetime of a new role's certificates (365d)"),
      '--renew': 'replace the files of an earlier run; their certificate stays valid',
      '--mount <path>': flag.text('where the engine is mounted', { preset: 'kmip' }),
    },
    noPolicy:
      'its requests depend on what exists already; it needs MOUNT/config, MOUNT/ca, MOUNT/scope/SCOPE and all below it, and sys/mounts/MOUNT for a new engine',
    run: async (cli, client, scope) =>
      (await import('../kmip/connect-client.ts')).connectClient(cli, client, scope),
  },
};
