import type { http } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { removalOf } from '../input/key-values.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { printItems } from '../output/print-items.ts';
import { adviseUndo } from '../requests/deleted-items.ts';
import { paging } from '../requests/list-all.ts';
import { CommandFailure } from '../vault-compat/failures.ts';
import { detailed, printed } from '../vault-compat/flags.ts';
import { type VaultCall, vaultForm, vaultOnly } from '../vault-compat/form.ts';
import { usageCommand } from './namespace-usage.ts';

const byPath = {
  args: { '<path>': 'relative to your namespace, such as team-a' },
  request: (_: Cli, path: string) => ({ path: trimSlashes(path) }),
};

const SEAL = 'a namespace has its own key, and is unsealed whenever the vault is';
const notes = { 'custom-metadata': flag.pairs('custom metadata') };

export const namespaceCommands: CommandTable = {
  namespace: { about: 'create and delete namespaces for tenants' },
  'namespace create': {
    about: 'create a namespace with its own encryption key',
    ...byPath,
    operation: 'namespace.create',
    vault: vaultForm({
      flags: {
        ...printed,
        ...notes,
        seal: flag.text('the seal of the namespace', { refused: SEAL }),
        'key-shares': flag.count('the number of key shares', {
          short: 'n',
          refused: SEAL,
        }),
        'key-threshold': flag.count('the number of shares needed to unseal', {
          short: 't',
          refused: SEAL,
        }),
        'pgp-keys': flag.list('the PGP keys of the share holders', { refused: SEAL }),
      },
      request: (c, path) => [
        'PUT',
        `sys/namespaces/${path}`,
        { custom_metadata: c.options.value('custom-metadata') },
      ],
    }),
  },
  'namespace lookup': {
    about: 'show a namespace',
    ...byPath,
    operation: 'namespace.get',
    vault: vaultForm({
      flags: printed,
      async run(c, path) {
        const { body } = await c.api.send('GET', `sys/namespaces/${path}`);
        if (body?.data === undefined) throw new CommandFailure('Namespace not found');
        await c.out.envelope(body);
      },
    }),
  },
  'namespace list': {
    about: 'list the namespaces below the current one',
    flags: paging('path'),
    operation: 'namespace.list',
    pages: 'namespaces',
    print: printItems('namespaces', { Path: 'path', Id: 'id' }, 'None.\n'),
    vault: vaultForm({
      about: 'list the namespaces below yours',
      flags: { format: printed.format, ...detailed },
      run: (c) => listNamespaces(c, 'list'),
    }),
  },
  'namespace delete': {
    about: 'delete a namespace; its key and data are destroyed after the waiting time',
    ...byPath,
    refusal: (path) =>
      `Cannot delete namespace ${JSON.stringify(path)} without --yes: its key and everything inside are destroyed, after the cluster's waiting time if it has one`,
    operation: 'namespace.delete',
    done: () => 'Deleted',
    undo(cli, path) {
      const parents = path.split('/').filter((segment) => segment !== '');
      const name = parents.pop() ?? '';
      adviseUndo(cli, name, parents.length === 0 ? cli : cli.inside(parents.join('/')));
    },
    vault: vaultForm({
      about: 'delete a namespace and everything in it',
      request: (_, path) => ['DELETE', `sys/namespaces/${path}`],
      done: (path) => `Success! Namespace deleted at: ${path}/`,
    }),
  },
  ...usageCommand,
  'namespace scan': vaultOnly({
    about: 'list namespaces recursively',
    flags: { format: printed.format, ...detailed },
    run: (c) => listNamespaces(c, 'scan'),
  }),
  'namespace patch': vaultOnly({
    about: 'change the metadata of a namespace',
    args: ['<path>'],
    flags: {
      ...printed,
      ...notes,
      'remove-custom-metadata': flag.list('a key of the custom metadata to remove'),
    },
    request({ options }, path) {
      const removed = removalOf(options.list('remove-custom-metadata'));
      const custom_metadata = { ...options.pairs('custom-metadata'), ...removed };
      return ['PATCH', `sys/namespaces/${path}`, { custom_metadata }];
    },
  }),
  'namespace lock': vaultOnly({
    about: 'lock a namespace; prints the key that unlocks it',
    args: ['[path]'],
    flags: printed,
    request: (_, path) => ['POST', lockPath('lock', path), {}],
  }),
  'namespace unlock': vaultOnly({
    about: 'unlock a namespace',
    args: ['[path]'],
    flags: {
      format: printed.format,
      'unlock-key': flag.text('the key that "namespace lock" printed'),
    },
    async run(c, path) {
      await c.api.send('POST', lockPath('unlock', path), {
        unlock_key: c.options.text('unlock-key'),
      });
    },
  }),
};

async function listNamespaces(c: VaultCall<'detailed'>, how: 'list' | 'scan'): Promise<void> {
  const { body } = await c.api.send<http.Envelope<http.List>>('GET', `sys/namespaces/?${how}=true`);
  if (body?.data?.keys === undefined) throw new CommandFailure('No namespaces found');
  await c.out.names(body, { isDetailed: c.options.flag('detailed') });
}

function lockPath(action: 'lock' | 'unlock', path = ''): string {
  return `sys/namespaces/api-lock/${action}${path === '' ? '' : `/${path}`}`;
}
