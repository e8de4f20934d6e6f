/** Transit and TOTP keys, which Vault's API accepts in another form than it returns them. */
import type { Payload } from '../../../../lib/index.ts';
import { isItemFailure } from '../../item-failure.ts';
import { differenceOf, different, type Item, type Plan, required, text } from './plan.ts';
import { pathsOfName } from './policy-reach.ts';
import type { Reader } from './target.ts';

const TRANSIT = `type derived convergent_encryption latest_version min_decryption_version min_encryption_version
  deletion_allowed exportable allow_plaintext_backup auto_rotate_period`;
const TOTP = 'issuer account_name period algorithm digits';
const ANOTHER_KEY = different('it has another key there');
/** The types of transit keys that a product would misread in a backup. */
const UNSUPPORTED = { vault: /^(?:xchacha|mldsa)/, openbao: /^mldsa/, strongroom: undefined };

export async function transitKey(plan: Plan, at: string, name: string): Promise<Item> {
  const { source, target } = plan;
  const { product } = target.server;
  const path = `${at}/keys/${name}`;
  const key = transitSettings(await source.listed(path));
  const type = text(key['type']);
  return {
    path,
    usedAt: pathsOfName(at, name),
    obstacle: UNSUPPORTED[product]?.test(type)
      ? {
          why: `the target has no keys of the type ${type}`,
          next: 'switch to a key of another type',
        }
      : undefined,
    async compare() {
      const found = await target.read(path);
      const difference = differenceOf(key, found && transitSettings(found));
      return difference ?? ((await hasSameHmac(plan, at, name)) ? undefined : ANOTHER_KEY);
    },
    async write(isNew) {
      const own = text(required(await source.transitKey(at, name, key))['backup']);
      const backup = product === 'vault' && type === 'hmac' ? renumbered(own) : own;
      await target.write(`${at}/restore/${name}`, { backup, force: !isNew });
      if (key['convergent_encryption'] === true && product !== 'strongroom')
        source.remark(
          path,
          'with associated data, the target makes other ciphertexts and reuses nonces: a search by ciphertext would miss the stored rows',
        );
    },
  };
}

export async function totpKey({ source, target }: Plan, at: string, name: string): Promise<Item> {
  const path = `${at}/keys/${name}`;
  const key = picked(await source.listed(path), TOTP);
  const codeIn = async (vault: Pick<Reader, 'read'>) =>
    (await vault.read(`${at}/code/${name}`))?.['code'];
  return {
    path,
    usedAt: pathsOfName(at, name),
    async compare() {
      const difference = differenceOf(key, await target.read(path));
      if (difference !== undefined) return difference;
      // The source is read twice, because the period may end in between.
      const before = await codeIn(source.source);
      const code = await codeIn(target);
      return code === before || code === (await codeIn(source.source)) ? undefined : ANOTHER_KEY;
    },
    async write() {
      await target.write(path, {
        ...key,
        ...required(await source.protectedPart(at, `keys/${name}`)),
      });
    },
  };
}

export function picked(data: Payload, names: string): Payload {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, data[name]]));
}

function transitSettings(key: Payload): Payload {
  // A version is its time of creation, or has a public key. Other vaults return none for HMAC keys.
  const versions = ((key['type'] !== 'hmac' && key['keys']) || {}) as Record<
    string,
    number | Payload
  >;
  const keys = Object.entries(versions).map(
    ([version, one]) => `${version} ${typeof one === 'object' ? text(one['public_key']) : one}`,
  );
  return { ...picked(key, TRANSIT), keys };
}

/** Backups have OpenBao's numbers for types. In Vault, 10 is a managed key, and 11 an HMAC key. */
function renumbered(backup: string): string {
  const json = Buffer.from(backup, 'base64').toString();
  return Buffer.from(json.replace('"type":10,', '"type":11,')).toString('base64');
}

async function hasSameHmac({ source, target }: Plan, at: string, name: string): Promise<boolean> {
  const input = Buffer.from('strongroom export');
  try {
    const inSource = await source.calls.call('transit.hmac', { mount: at, name, input });
    const inTarget = await target.write(`${at}/hmac/${name}`, { input: input.toString('base64') });
    return inSource.hmac === inTarget['hmac'];
  } catch (error) {
    if (!isItemFailure(error)) throw error;
    source.remark(
      `${at}/keys/${name}`,
      `only its settings and versions were compared: ${error.message}`,
    );
    return true;
  }
}
