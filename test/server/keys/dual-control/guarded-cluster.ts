import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { freePorts } from '../../../../src/cli/local-cluster/index.ts';
import { connect } from '../../../../src/client/index.ts';
import { fromHex, hasCode, SystemRandom, utf8Text } from '../../../../src/lib/index.ts';
import {
  cardText,
  identityText,
  makeIdentity,
  unlockIdentity,
} from '../../../../src/seal/ceremony/index.ts';
import { SoftHsm } from '../../../harness/softhsm.ts';
import { Strongroom } from '../../../harness/strongroom-process.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const PASSPHRASE = 'a long passphrase';
export const SLOWLY = { timeout: 90_000, interval: 250 };

/** The id of the consent that a refused request has asked for. */
export async function askedBy(request: Promise<unknown>): Promise<string> {
  try {
    await request;
  } catch (error) {
    if (hasCode(error, 'seal.consent-needed')) return String(error.details['id']);
    throw error;
  }
  throw new Error('The request needed no consent');
}

/** Node "n0" of the built program with an HSM and a join key, founded under dual control by two of three custodians. */
export async function foundGuarded(founderSettings: object = {}) {
  const folder = temporaryFolder();
  const file = (name: string, content: string | Uint8Array) => {
    writeFileSync(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  const hsm = new SoftHsm();
  onTestFinished(() => hsm[Symbol.dispose]());
  const { module, label, environment } = await hsm.makeToken('seal');
  const slots = [
    { name: 'hsm', kind: 'pkcs11', module, token: label, environment, pinFile: hsm.pinFile() },
    { name: 'people', kind: 'shamir' },
  ];
  const ports = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const addresses = ports.slice(0, 2);
  const keyFile = file('join-key', randomBytes(32).toString('hex'));
  const start = (at: number, settings: object = {}) => {
    const config = {
      name: `n${at}`,
      dataDir: join(folder, `n${at}`),
      api: { listen: addresses[at] },
      peer: { listen: ports[2 + at] },
      bootstrap: at === 0,
      join: { keyFile, addresses: addresses.slice(0, 1) },
      seal: { slots },
      ...settings,
    };
    return Strongroom.start('server', '-c', file(`n${at}.json`, JSON.stringify(config)));
  };
  const founder = start(0, founderSettings);
  const people = await Promise.all(
    ['one', 'two', 'three'].map((name) => makeIdentity(name, PASSPHRASE, new SystemRandom(), 0, 4)),
  );
  const caFile = join(folder, 'n0/tls/ca.pem');
  await expect.poll(() => existsSync(caFile), SLOWLY).toBe(true);
  const target = { addresses, ca: readFileSync(caFile, 'utf8'), timeoutMs: 60_000 };
  const clientOf = async (token?: string) => {
    const client = await connect({ ...target, ...(token === undefined ? {} : { token }) });
    onTestFinished(() => client.close());
    return client;
  };
  const anybody = await clientOf();
  await expect
    .poll(() => anybody.call('seal.getDualControl', {}), SLOWLY)
    .toMatchObject({ enabled: false });
  const run = (line: string) =>
    Strongroom.run(...line.split(' '), '--address', addresses.join(), '--ca-cert', caFile);
  const roster = file('roster', people.map(cardText).join(''));
  const init = await run(`operator init --dual-control -t 2 --holder ${roster} --format json`);
  expect(init).toMatchObject({ status: 0 });
  expect(init.out).not.toContain('srshare');
  const { rootToken } = JSON.parse(init.out) as { readonly rootToken: string };
  const root = await clientOf(rootToken);

  /** The custodians fetch and open their present shares. */
  const shares = async () => {
    const { records } = await anybody.call('recovery.begin', {});
    const stored = records.find(({ name }) => name === 'seal/boxes/people')?.value;
    const boxes = JSON.parse(utf8Text(stored ?? new Uint8Array())) as { sealed: string }[];
    return await Promise.all(
      people.map(async (person, at) => {
        using identity = await unlockIdentity(person, PASSPHRASE);
        return utf8Text(identity.open(fromHex(boxes[at]?.sealed ?? '')).reveal());
      }),
    );
  };
  const grant = async (id: string) => {
    for (const share of (await shares()).slice(1))
      await anybody.call('consent.agree', { id, share });
  };
  const passphrase = file('passphrase', PASSPHRASE);
  return {
    folder,
    file,
    start,
    founder,
    slots,
    run,
    clientOf,
    anybody,
    root,
    rootToken,
    shares,
    grant,
    target,
    holders: people.map(({ name, key, box }) => ({ name, key, box })),
    /** Each custodian's flags for `operator consent`. */
    identities: people.map(
      (one) =>
        `--identity ${file(one.name, identityText(one))} --passphrase-from @${passphrase} --yes`,
    ),
    save: () => buffer(root.saveSnapshot()),
    /** Runs a request that must be refused first, and again with consent. */
    async consented<T>(this: void, request: () => Promise<T>): Promise<T> {
      await grant(await askedBy(request()));
      return await request();
    },
  };
}
