import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { paging } from '../list-all.ts';
import { printItems } from '../print-items.ts';
import { bare } from './mounts.ts';

const byPath = {
  args: { '<path>': 'relative to your namespace, such as team-a' },
  request: (_: Cli, path: string) => ({ path: bare(path) }),
};

export const namespaceCommands: CommandTable = {
  namespace: { about: 'create and delete namespaces for tenants' },
  'namespace create': {
    about: 'create a namespace with its own encryption key',
    ...byPath,
    operation: 'namespace.create',
  },
  'namespace lookup': {
    about: 'show a namespace',
    ...byPath,
    operation: 'namespace.get',
  },
  'namespace list': {
    about: 'list those below the current one',
    flags: paging('path'),
    operation: 'namespace.list',
    pages: 'namespaces',
    print: printItems('namespaces', { Path: 'path', Id: 'id' }, 'None.\n'),
  },
  'namespace delete': {
    about: 'destroy its key and everything in it',
    ...byPath,
    refusal: (path) =>
      `Cannot delete namespace ${JSON.stringify(path)} without --yes: its key and everything inside are destroyed`,
    operation: 'namespace.delete',
    done: () => 'Destroyed',
  },
};
