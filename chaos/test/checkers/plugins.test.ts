import { expect, test } from 'vitest';
import { type PluginInput, type PluginOutput, pluginsSound } from '../../checkers/plugins.ts';
import { Scribe, verdict } from './evidence.ts';

/** A note that was written twice and then read, and an account that was issued. */
function story(read: number, atServer: readonly string[]) {
  return new Scribe<PluginInput, PluginOutput>()
    .ok(1, 'write', { kind: 'write', note: 'a', number: 1 }, { kind: 'written' })
    .ok(1, 'write', { kind: 'write', note: 'a', number: 2 }, { kind: 'written' })
    .ok(1, 'read', { kind: 'read', note: 'a' }, { kind: 'read', number: read })
    .ok(2, 'write', { kind: 'issue' }, { kind: 'issued', username: 'ada' })
    .ok(9, 'read', { kind: 'compare' }, { kind: 'compared', atServer });
}

test.each([
  ['a current note, and no account left', 2, [], 'ok'],
  ['an account that no client got', 2, ['eve'], 'ok'],
  ['an outdated note', 1, [], 'outdated note'],
  ['an account that outlives its lease', 2, ['ada'], 'outlived its lease'],
])('plugins-sound judges %s', async (_, read, atServer, kind) => {
  expect(await verdict(pluginsSound, story(read, atServer).entries)).toMatch(kind);
});
