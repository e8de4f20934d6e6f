import type { http } from '../../wire/index.ts';
import { type CommandCall, command, type VaultCommands } from './command.ts';
import { CommandFailure } from './command-end.ts';
import { count, detailed, list, pairs, printed, text } from './flags.ts';

const SEAL = 'a namespace has a key of its own, and is open as long as the vault is';
const notes = { 'custom-metadata': pairs('custom metadata') };

export const namespaceCommands: VaultCommands = {
  'namespace list': command({
    about: 'list the namespaces below yours',
    flags: { format: printed.format, ...detailed },
    run: (c) => listNamespaces(c, 'list'),
  }),
  'namespace scan': command({
    about: 'list them with the namespaces inside them',
    flags: { format: printed.format, ...detailed },
    run: (c) => listNamespaces(c, 'scan'),
  }),
  'namespace lookup': command({
    about: 'show a namespace',
    args: ['path'],
    flags: printed,
    async run(c, path) {
      const { body } = await c.api.send('GET', `sys/namespaces/${path}`);
      if (body?.data === undefined) throw new CommandFailure('Namespace not found');
      await c.out.envelope(body);
    },
  }),
  'namespace create': command({
    about: 'create a namespace with its own encryption key',
    args: ['path'],
    flags: {
      ...printed,
      ...notes,
      seal: text('what opens it', { refused: SEAL }),
      'key-shares': count('into how many shares its key is split', { short: 'n', refused: SEAL }),
      'key-threshold': count('how many of them open it', { short: 't', refused: SEAL }),
      'pgp-keys': list('who holds them', { refused: SEAL }),
    },
    request: (c, path) => [
      'PUT',
      `sys/namespaces/${path}`,
      { custom_metadata: c.flags.pairs('custom-metadata') },
    ],
  }),
  'namespace patch': command({
    about: 'change the metadata of a namespace',
    args: ['path'],
    flags: {
      ...printed,
      ...notes,
      'remove-custom-metadata': list('a key of the custom metadata to remove'),
    },
    request({ flags }, path) {
      const removed = (flags.all('remove-custom-metadata') ?? []).map((name) => [name, null]);
      const custom_metadata = { ...flags.pairs('custom-metadata'), ...Object.fromEntries(removed) };
      return ['PATCH', `sys/namespaces/${path}`, { custom_metadata }];
    },
  }),
  'namespace delete': command({
    about: 'delete a namespace and everything in it',
    args: ['path'],
    request: (_, path) => ['DELETE', `sys/namespaces/${path}`],
    done: (path) => `Success! Namespace deleted at: ${path}/`,
  }),
  'namespace lock': command({
    about: 'stop serving a namespace; prints the key that unlocks it',
    args: ['[path]'],
    flags: printed,
    request: (_, path) => ['POST', lockPath('lock', path), {}],
  }),
  'namespace unlock': command({
    about: 'serve a namespace again',
    args: ['[path]'],
    flags: { 'unlock-key': text('the key that "namespace lock" printed') },
    async run(c, path) {
      await c.api.send('POST', lockPath('unlock', path), {
        unlock_key: c.flags.text('unlock-key'),
      });
    },
  }),
};

async function listNamespaces(c: CommandCall<'detailed'>, how: 'list' | 'scan'): Promise<void> {
  const { body } = await c.api.send<http.Envelope<http.List>>('GET', `sys/namespaces/?${how}=true`);
  if (body?.data?.keys === undefined) throw new CommandFailure('No namespaces found');
  await c.out.names(body.data.keys, c.flags.flag('detailed') ? body.data.key_info : undefined);
}

function lockPath(action: 'lock' | 'unlock', path = ''): string {
  return `sys/namespaces/api-lock/${action}${path === '' ? '' : `/${path}`}`;
}
