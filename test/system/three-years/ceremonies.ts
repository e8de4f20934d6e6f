import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { ALL, type Events, type Life, VOTERS } from './life.ts';

/** Each ready ceremony, with what the manual asks for before and after it. */
export const ceremonies: Events = {
  async 'rotate-root'(life) {
    await life.hold('rotate-root');
  },

  async 'rotate-kek, and destroy-kek'(life) {
    await life.hold('rotate-kek');
    await life.hold('destroy-kek');
  },

  async 'restore-drill'(life) {
    await life.hold('restore-drill');
  },

  async 'replace-custodian'(life) {
    const { people } = life.cluster;
    const successor = life.fresh('custodian');
    await people.add(successor);
    const custodians = [...people.custodians.slice(1), successor];
    await life.hold('replace-custodian', { seats: { custodians } });
    people.custodians = custodians;
  },

  async 'change-pin'(life) {
    // The last step needs the new PIN on every node, and nobody can bring it there during an unattended ceremony.
    await life.cluster.type(
      'for machine in vault-2 vault-3; do ln -sf ../vault-1/east.pin $machine/east.pin; done',
    );
    const folder = await life.hold('change-pin');
    await life.cluster.type(`pin=$(strongroom ceremony open ${folder} --identity olga.json)
      for machine in vault-2 vault-3; do rm $machine/east.pin; (umask 077; echo "$pin" > $machine/east.pin); done`);
    await life.restart(['vault-2']);
  },

  async 'add-hsm, and retire-hsm'(life) {
    const previous = await addWestHsm(life);
    await life.hold('retire-hsm', { names: { 'hsm-b': previous } });
    life.dropSlot(previous);
  },

  async 'retire-hsm, of a device that is gone'(life) {
    rmSync(join(life.cluster.folder, `hsm-${life.west}`, 'tokens'), { recursive: true });
    const excuse = 'The device was lost in a fire';
    const previous = await addWestHsm(life, excuse);
    await life.hold('retire-hsm', { names: { 'hsm-b': previous }, seats: { excuse } });
    life.dropSlot(previous);
  },

  async 'export-kek'(life) {
    const copy = life.fresh('copy');
    await life.cluster.addToken(copy);
    await life.configureSlot(['vault-1'], 'hsm-copy', copy);
    await life.hold('export-kek');
    life.dropSlot('hsm-copy');
    // A transcript stands alone, so each one needs a reason for a key that two HSMs have.
    await life.hold('rotate-kek', {
      seats: { excuse: 'The key was exported in the last ceremony' },
    });
  },

  async 'make-authority-key'(life) {
    const { cluster } = life;
    await cluster.addToken('engines');
    for (const name of VOTERS)
      life.configure(name, () => ({ hsms: [{ name: 'hsm', ...cluster.reach(name, 'engines') }] }));
    await life.restart(VOTERS);
    const folder = await life.hold('make-authority-key');
    await cluster.type('strongroom secrets enable pki');
    const section = 'operations/ceremonies.md#Create the key of a CA';
    for (const words of ['tune', 'generate/kms', 'pki/cert/ca']) await life.manual(section, words);
    await life.manual(section, '--certificate', { 'transcript.jsonl': folder });
    await destroyPki(life);
  },

  async 'create-root-ca, sign-intermediate and sign-crl'(life) {
    const { cluster } = life;
    const page = 'operations/offline-ca.md';
    await cluster.addToken('offline-root');
    const hsms = [{ name: 'hsm', ...cluster.reach('.', 'offline-root') }];
    writeFileSync(join(cluster.folder, 'offline.yaml'), stringify({ hsms }));
    const offline = { config: 'offline.yaml' };
    await life.hold('create-root-ca', offline);
    await cluster.type('strongroom secrets enable pki');
    await life.manual(page, 'generate/internal');
    const folder = await life.hold('sign-intermediate', offline);
    await cluster.type('cat root-ca/intermediate-*.pem root-ca/root.pem > chain.pem');
    await life.manual(page, '--certificate', { 'ceremony-2': folder });
    await life.manual(page, 'set-signed');
    await life.hold('sign-crl', offline);
    await destroyPki(life);
  },

  async 'end-compromise'(life) {
    const { cluster } = life;
    const section = 'problems/compromise.md#Replace the rest';
    await life.hold('end-compromise');
    await life.untilHealthy();
    await cluster.type(`strongroom write --field secret_id auth/approle/role/shop/secret-id > next-secret-id
      strongroom write auth/approle/role/shop/secret-id/destroy secret_id="$(cat secret-id)"
      mv next-secret-id secret-id
      strongroom write transit/keys/cards/rotate`);
    await life.manual(section, 'revoke-tokens');
    await life.programs.work();
    await life.manual(section, 'status');
    await life.manual(section, 'dismiss', { 'secret/data/test/*': '*' });
  },
};

/** Gives the second region a new HSM. @returns the slot of the previous one. */
async function addWestHsm(life: Life, excuse = ''): Promise<string> {
  const previous = `hsm-${life.west}`;
  life.west = life.fresh('west');
  await life.cluster.addToken(life.west);
  await life.configureSlot(ALL, `hsm-${life.west}`, life.west);
  await life.hold('add-hsm', { names: { 'hsm-b': `hsm-${life.west}` }, seats: { excuse } });
  return previous;
}

/** Frees the path for the next CA. The custodians consent to the purge of its keys. */
async function destroyPki(life: Life): Promise<void> {
  await life.cluster.type('strongroom secrets disable pki --yes');
  await life.purge('pki');
}
