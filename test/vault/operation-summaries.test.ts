import { expect, test } from 'vitest';
import { allPlugins } from '../../src/server/plugins.ts';
import type { Operation } from '../../src/vault/index.ts';

const operations = allPlugins().flatMap((plugin) => plugin.operations);

const READS = /^(?:Shows|Reads|Lists|Returns|Describes|Fetches|Finds|Counts) (?!or )/;
const WRITES = /^(?:Sets|Changes|Configures|Writes|Rotates|Deletes|Destroys|Removes|Revokes) /;

/** These are declared like writes, but only return a result. */
const CHANGE_NOTHING = [
  'audit.hash',
  'export.page',
  'import.missed',
  'jwt.authUrl',
  'leak.recognise',
  'oidc.authUrl',
  'restore.listSources',
  'plugin.help',
  'pluginauth.help',
  'wrapping.lookup',
];

test('each summary begins with a verb', () => {
  expect(summariesWhere(({ summary }) => !/^[A-Z][a-z-]+s\b/.test(summary))).toEqual([]);
});

test('no operation that writes is described as a read', () => {
  const writes = ({ name, effect, capability }: Operation): boolean =>
    effect === 'write' && !['read', 'list'].includes(capability) && !CHANGE_NOTHING.includes(name);
  expect(summariesWhere((one) => writes(one) && READS.test(one.summary))).toEqual([]);
});

test('no operation that only reads is described as a write', () => {
  expect(summariesWhere((one) => one.effect === 'read' && WRITES.test(one.summary))).toEqual([]);
});

test('no two operations of one service have the same summary', () => {
  const all = operations.map(({ name, summary }) => `${name.split('.')[0]}: ${summary}`);
  expect(all.filter((one, at) => all.indexOf(one) !== at)).toEqual([]);
});

function summariesWhere(isWrong: (operation: Operation) => boolean): readonly string[] {
  return operations.filter(isWrong).map(({ name, summary }) => `${name}: ${summary}`);
}
