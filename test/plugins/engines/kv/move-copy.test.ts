import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Payload } from '../../../../src/lib/index.ts';
import { kv1Engine } from '../../../../src/plugins/engines/index.ts';
import { json, parsed, startVault, type VaultFixture } from '../../../harness/vault.ts';

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine()] });
  await v.call('namespace.mount', { path: 'other', type: 'kv' });
});
afterAll(() => v[Symbol.asyncDispose]());

const at = (path: string, mount = 'secret') => ({ mount, path });
const put = (path: string, data: Payload) => v.call('kv.put', { ...at(path), data: json(data) });
const data = async (path: string, mount = 'secret', version = 0) =>
  parsed((await v.call('kv.get', { ...at(path, mount), version })).data);
const names = async (path: string) => (await v.call('kv.list', at(path))).names;

describe('moving and copying inside the vault', () => {
  it('takes all versions and metadata along, to another mount too', async () => {
    for (const n of [1, 2, 3]) await put('a/one', { n });
    await v.call('kv.delete', at('a/one'));
    await v.call('kv.putMetadata', {
      ...at('a/one'),
      maxVersions: 7,
      customMetadata: { entries: { owner: 'ann' }, remove: [] },
    });
    const before = await v.call('kv.getMetadata', at('a/one'));
    expect(await v.call('kv.move', { ...at('a/one'), to: 'other/b/two' })).toMatchObject({
      carried: 1,
    });
    expect(await v.codeOf('kv.getMetadata', at('a/one'))).toBe('kv.not-found');
    const { revision: _, ...after } = await v.call('kv.getMetadata', at('b/two', 'other'));
    expect(before).toMatchObject(after);
    expect(await data('b/two', 'other', 2)).toEqual({ n: 2 });
    await v.call('kv.undelete', { ...at('b/two', 'other'), versions: [3] });
    expect(await data('b/two', 'other')).toEqual({ n: 3 });
    await v.call('kv.copy', { ...at('b/two', 'other'), to: 'secret/a/one' });
    expect(await data('a/one')).toEqual({ n: 3 });
    expect(await data('b/two', 'other')).toEqual({ n: 3 });
  });

  it('takes the rotation of a secret along, with its position in the rotation order', async () => {
    const state = async (path: string, mount?: string) =>
      await v.call('kv.getRotationState', at(path, mount));
    for (const path of ['r/first', 'r/second', 'r/third']) await put(path, { password: 'a' });
    await v.call('kv.putRotation', { ...at('r/first'), rotationPeriodMs: 86_400_000 });
    for (const [path, after] of [
      ['r/second', 'r/first'],
      ['r/third', 'r/second'],
    ] as const)
      await v.call('kv.putRotation', { ...at(path), after: { items: [after] } });
    await v.call('kv.move', { ...at('r/second'), to: 'other/r/new' });
    expect(await v.call('kv.getRotation', at('r/third'))).toMatchObject({ after: ['other/r/new'] });
    await v.call('kv.move', { ...at('r/new', 'other'), to: 'secret/r/second' });
    const { nextRotationAtMs } = await state('r/first');
    await v.call('kv.move', { ...at('r/first'), to: 'secret/r/begin' });
    await v.call('kv.move', { ...at('r/second'), to: 'secret/r/middle' });
    expect(await v.codeOf('kv.getRotation', at('r/first'))).toBe('kv.rotation-not-found');
    expect(await state('r/begin')).toMatchObject({ phase: 'resting', nextRotationAtMs });
    expect(await v.call('kv.getRotation', at('r/middle'))).toMatchObject({ after: ['r/begin'] });
    expect(await v.call('kv.getRotation', at('r/third'))).toMatchObject({ after: ['r/middle'] });
    await v.call('kv.runRotation', at('r/begin'));
    expect(await data('r/begin')).not.toEqual({ password: 'a' });
    // The rotations after it are due now, because they follow it to its new path.
    const { nextRotationAtMs: next } = await state('r/middle');
    expect(next).toBe(v.clock.nowMs);
    const policy = `path "secret/*" { capabilities = ["create", "read", "update", "delete"] }
      path "secret/rotation/*" { capabilities = ["read"] }`;
    const token = await v.tokenWith(policy);
    const asked = { ...at('r/begin'), to: 'secret/r/no' };
    expect(await v.codeOf('kv.move', asked, { token })).toBe('auth.permission-denied');
    expect(await v.codeOf('kv.copy', asked, { token })).toBe('ok');
  });

  it('overwrites nothing, and changes nothing when refused', async () => {
    await put('x', { x: 1 });
    await put('y', { y: 1 });
    for (const how of ['kv.move', 'kv.copy'])
      expect(await v.codeOf(how, { ...at('x'), to: 'secret/y' })).toBe('kv.already-there');
    expect(await v.codeOf('kv.move', { ...at('none'), to: 'secret/z' })).toBe('kv.not-found');
    expect(await v.codeOf('kv.move', { ...at('x'), to: 'nowhere/z' })).toBe('mount.not-found');
    expect(await v.codeOf('kv.move', { ...at('x'), to: 'secret/z/' })).toBe('request.invalid');
    expect(await v.codeOf('kv.move', { ...at('x'), to: 'secret/../z' })).toBe('request.invalid');
    expect([await data('x'), await data('y')]).toEqual([{ x: 1 }, { y: 1 }]);
  });

  it('transfers a secret that is too large for one transaction in parts, invisibly until it is complete', async () => {
    const big = 'x'.repeat(1_000_000);
    for (let n = 1; n <= 6; n++) await put('big/one', { n, big });
    let seenBefore = '';
    v.set.beforeCommit = async () => {
      seenBefore = await v.codeOf('kv.getMetadata', at('big/two'));
    };
    await v.call('kv.move', { ...at('big/one'), to: 'secret/big/two' });
    expect(seenBefore).toBe('kv.not-found');
    expect(await names('big')).toEqual(['two']);
    for (let n = 1; n <= 6; n++) expect(await data('big/two', 'secret', n)).toEqual({ n, big });
  });

  it('moves a folder in steps, each continuing after the last', async () => {
    const paths = [
      't/a',
      't/a/b',
      't/a/c',
      't/z',
      ...Array.from({ length: 230 }, (_, n) => `t/m/${n}`),
    ];
    for (const path of paths) await put(path, { path });
    let carried = 0;
    let after = '';
    for (let more = true; more; ) {
      const step = await v.call('kv.move', { ...at('t/'), to: 'secret/u/', after });
      carried += Number(step.carried);
      ({ more, after } = step);
    }
    expect(carried).toBe(paths.length);
    expect(await v.codeOf('kv.getMetadata', at('t/a'))).toBe('kv.not-found');
    for (const path of paths) expect(await data(path.replace(/^t/, 'u'))).toEqual({ path });
    expect(await v.codeOf('kv.copy', { ...at('u/'), to: 'secret/u/v/' })).toBe('request.invalid');
    await put('w/w/x', { inner: 1 });
    await v.call('kv.move', { ...at('w/'), to: 'secret/' });
    expect(await names('w')).toEqual(['w/']);
  });

  it('resumes an interrupted copy of a folder', async () => {
    await put('c/1', { n: 1 });
    await put('c/2', { n: 2 });
    await v.call('kv.copy', { ...at('c/1'), to: 'secret/d/1' });
    expect(await v.call('kv.copy', { ...at('c/'), to: 'secret/d/' })).toMatchObject({ carried: 2 });
    await put('d/1', { n: 3 });
    expect(await v.call('kv.copy', { ...at('c/'), to: 'secret/d/' })).toMatchObject({
      carried: 1,
      passedOver: [{ path: 'c/1', code: 'kv.already-there' }],
    });
  });
});

describe('a caller who may not read a secret', () => {
  const rule = (path: string, ...capabilities: string[]) =>
    `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
  const away = rule('secret/metadata/r/*', 'delete', 'list');
  const there = rule('secret/data/s/*', 'create') + rule('secret/metadata/s/*', 'create');
  const move = async (policy: string) => {
    await put('r/hidden', { hidden: 1 });
    const token = await v.tokenWith(policy);
    const code = await v.codeOf('kv.move', { ...at('r/hidden'), to: 'secret/s/hidden' }, { token });
    for (const path of ['r/hidden', 's/hidden']) await v.call('kv.deleteMetadata', at(path));
    return code;
  };

  it('can move it with sudo on its path, to a path that they may not read either', async () => {
    expect(await move(rule('secret/move/r/*', 'update', 'sudo') + away + there)).toBe('ok');
    expect(await move(rule('secret/move/r/*', 'update') + away + there)).toBe(
      'auth.permission-denied',
    );
  });

  it('cannot get it by moving it to a path that they may read', async () => {
    const all = rule('secret/move/r/*', 'update', 'sudo') + away;
    const reading = [
      rule('secret/data/s/*', 'create', 'read') + rule('secret/metadata/s/*', 'create'),
      rule('secret/data/s/*', 'create') + rule('secret/metadata/s/*', 'create', 'read'),
      rule('secret/data/s/*', 'create', 'update') + rule('secret/metadata/s/*', 'create'),
      // It may only be read wrapped, but that is still a read.
      'path "secret/data/s/*" { capabilities = ["create", "read"]\n max_wrapping_ttl = "1h" }\n' +
        rule('secret/metadata/s/*', 'create'),
    ];
    for (const policy of reading) expect(await move(all + policy)).toBe('auth.permission-denied');
  });

  it('needs the same rights as by hand: to delete it here and to create it there', async () => {
    const sudo = rule('secret/move/r/*', 'update', 'sudo');
    expect(await move(sudo + there)).toBe('auth.permission-denied');
    expect(await move(sudo + away)).toBe('auth.permission-denied');
    const byHand = rule('secret/data/r/*', 'read') + away + rule('secret/+/s/*', 'create', 'read');
    expect(await move(byHand)).toBe('auth.permission-denied');
    expect(await move(byHand + rule('secret/move/*', 'update'))).toBe('ok');
  });
});

describe('between mounts with and without versions', () => {
  const old = (path: string) => at(path, 'old');
  const plain = async (path: string) => parsed((await v.call('kv1.get', old(path))).data);
  beforeAll(() => v.call('namespace.mount', { path: 'old', type: 'kv1' }));

  it('a folder moves to a mount with versions, and each secret begins at version 1', async () => {
    await v.call('kv1.put', { ...old('team/db'), data: json({ pin: 1 }) });
    await v.call('kv1.put', { ...old('team/web/a'), data: json({ pin: 2 }) });
    const moved = await v.call('kv1.move', { ...old('team/'), to: 'secret/from-old/' });
    expect(moved).toMatchObject({ carried: 2, passedOver: [] });
    expect(await data('from-old/web/a')).toEqual({ pin: 2 });
    expect(await v.call('kv.getMetadata', at('from-old/db'))).toMatchObject({ currentVersion: 1 });
    expect((await v.call('kv1.list', old(''))).names).toEqual([]);
    expect(await v.codeOf('kv1.copy', { ...old('team/db'), to: 'secret/z1' })).toBe('kv.not-found');
  });

  it('a secret with older versions or metadata is copied, but not moved to a mount that would lose them', async () => {
    await put('history', { n: 1 });
    await v.call('kv.copy', { ...at('history'), to: 'old/one' });
    expect(await plain('one')).toEqual({ n: 1 });
    expect(await v.codeOf('kv.copy', { ...at('history'), to: 'old/one' })).toBe('kv.already-there');
    await put('history', { n: 2 });
    expect(await v.codeOf('kv.move', { ...at('history'), to: 'old/two' })).toBe('request.invalid');
    expect(await data('history')).toEqual({ n: 2 });
    expect(await v.codeOf('kv1.get', old('two'))).toBe('kv.not-found');
    await v.call('kv.copy', { ...at('history'), to: 'old/two' });
    expect(await plain('two')).toEqual({ n: 2 });
    await v.call('kv1.move', { ...old('two'), to: 'old/three' });
    expect(await plain('three')).toEqual({ n: 2 });
  });

  it('a move needs the right to read at the source, and to create at the destination', async () => {
    await v.call('kv1.put', { ...old('guarded'), data: json({ pin: 3 }) });
    const carried = { ...old('guarded'), to: 'secret/guarded' };
    const there = `path "secret/data/guarded" { capabilities = ["create"] }
      path "secret/metadata/guarded" { capabilities = ["create"] }`;
    const blind = await v.tokenWith(`path "old/*" { capabilities = ["delete", "sudo"] } ${there}`);
    expect(await v.codeOf('kv1.move', carried, { token: blind })).toBe('auth.permission-denied');
    const reader = await v.tokenWith(`path "old/*" { capabilities = ["read"] } ${there}`);
    expect(await v.codeOf('kv1.move', carried, { token: reader })).toBe('auth.permission-denied');
    expect(await v.codeOf('kv1.copy', carried, { token: reader })).toBe('ok');
    expect(await data('guarded')).toEqual({ pin: 3 });
  });
});
