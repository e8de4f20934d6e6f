import { expect, test } from 'vitest';
import { softHsmInstalled } from '../../../harness/softhsm.ts';
import { askedBy, foundGuarded } from './guarded-cluster.ts';

const cards = { mount: 'transit', name: 'cards' };

test.runIf(softHsmInstalled)(
  'a root token makes no existing key exportable without consent for that key',
  async () => {
    const { root, anybody, grant, consented, run, identities } = await foundGuarded();
    const exported = (name: string) =>
      root.call('transit.exportKey', { ...cards, name, part: 'encryption-key' });
    const open = (name: string) =>
      root.call('transit.configureKey', { ...cards, name, exportable: true });
    const remove = async (name: string) => {
      await root.call('transit.configureKey', { ...cards, name, deletionAllowed: true });
      await root.call('transit.deleteKey', { ...cards, name });
    };
    await root.call('namespace.mount', { path: 'transit', type: 'transit' });
    for (const name of ['cards', 'test']) await root.call('transit.createKey', { ...cards, name });

    const id = await askedBy(open('cards'));
    await expect(exported('cards')).rejects.toThrow('not exportable');
    expect(await anybody.call('consent.get', { id })).toMatchObject({
      facts: { key: 'transit/keys/cards', versions: '1 to 1' },
    });
    const { out, err } = await run(`operator consent ${id} ${identities[0]}`);
    expect(out + err).toContain('transit/keys/cards');

    // The custodians consent for a worthless key, and the valuable one then takes its name.
    await grant(await askedBy(open('test')));
    await remove('test');
    await remove('cards');
    await root.call('deleted.undelete', { item: 'transit/keys/cards', as: 'test' });
    await askedBy(open('test'));
    await expect(exported('test')).rejects.toThrow('not exportable');

    await consented(() => open('test'));
    expect(Object.keys((await exported('test')).keys)).toEqual(['1']);
    const allowBackup = () =>
      root.call('transit.configureKey', { ...cards, name: 'test', allowPlaintextBackup: true });
    await consented(allowBackup);

    // Programs repeat their settings, and may create new keys as exportable.
    await open('test');
    await root.call('transit.createKey', { ...cards, name: 'new', exportable: true });
    await root.call('transit.rotateKey', { ...cards, name: 'new' });
    expect(Object.keys((await exported('new')).keys)).toEqual(['1', '2']);
  },
);
