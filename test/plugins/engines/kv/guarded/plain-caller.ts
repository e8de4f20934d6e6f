// What a token can learn and change by hand. It only sends real requests, and knows nothing of policies or the guard.
import { isDeepStrictEqual } from 'node:util';
import { type Payload, StrongroomError } from '../../../../../src/lib/index.ts';
import type { VaultRequest } from '../../../../../src/vault/index.ts';
import { json, type VaultFixture } from '../../../../harness/vault.ts';
import { marksIn, split } from './random-case.ts';
import { ownFields, type Stored, type StoredSecret } from './stored-secrets.ts';

/** The plain requests: those of Vault's API, and two reads that have paths of their own in policies. */
export const PLAIN =
  /^kv1?\.((get|put|patch|delete)(Metadata|Config|Subkeys|Versions)?|list|scan|undelete|destroy|getLinks|listRotations)$/;
export const WRAPPED = { wrapMs: 60_000 };

/** A change, and the plain requests of which any one would make it. */
type Step = readonly [what: string, ...anyOf: (readonly [operation: string, fields?: Payload])[]];

export class PlainCaller {
  readonly #v: VaultFixture;
  readonly token: string;
  readonly #triesWrapping: boolean;

  /** @param triesWrapping whether a refused request is repeated with response wrapping. */
  constructor(v: VaultFixture, token: string, triesWrapping: boolean) {
    this.#triesWrapping = triesWrapping;
    this.#v = v;
    this.token = token;
  }

  send(operation: string, request: Payload, options: Partial<VaultRequest> = {}) {
    return outcomeOf(() =>
      this.#v.call<string>(operation, request, { token: this.token, ...options }),
    );
  }

  /**
   * The marks that the caller can get from these secrets and their folders. It undeletes and writes them for that, so
   * they must be reset afterwards. Linked values are left out, because the owner of their source has granted them.
   */
  async learn(stored: Stored): Promise<readonly string[]> {
    const marks: string[] = [];
    const ask = async (operation: string, request: Payload) => {
      const { code, shown } = await this.#plain(operation, request);
      marks.push(...marksIn({ ...shown, data: ownFields(shown) }));
      return code;
    };
    const folders = new Set([...stored.keys()].map((whole) => whole.replace(/[^/]+$/, '')));
    for (const at of [...folders].map(split))
      for (const list of at.mount === 'one' ? ['kv1.list'] : ['kv.list', 'kv.listRotations'])
        await ask(list, at);
    for (const [whole, { versions, settings }] of stored) {
      const at = split(whole);
      await ask(at.mount === 'one' ? 'kv1.get' : 'kv.getMetadata', at);
      if (at.mount === 'one') continue;
      for (const { version, state } of versions)
        if (state === 'deleted') await ask('kv.undelete', { ...at, versions: [version] });
      for (const version of [0, ...versions.map((one) => one.version)]) {
        await ask('kv.getSubkeys', { ...at, version });
        const code = await ask('kv.get', { ...at, version });
        if (code.startsWith('kv.link-'))
          await ask('kv.get', { ...at, version, skipBrokenLinks: true });
      }
      // The response to a write has the custom metadata.
      if (marksIn(settings).every((tag) => marks.includes(tag))) continue;
      const write = { ...at, data: json({ cert: '' }), cas: await this.#currentVersion(whole) };
      for (const operation of ['kv.patch', 'kv.put']) await ask(operation, write);
    }
    return marks;
  }

  /**
   * The parts of a change that no plain request could make. The vault must be in the state before it.
   * @param withCas whether the requests may name the current version.
   */
  async cannotMake(
    whole: string,
    [before, after]: readonly (StoredSecret | undefined)[],
    withCas: boolean,
  ): Promise<readonly string[]> {
    const at = split(whole);
    const cas = withCas && before && at.mount === 'two' ? await this.#currentVersion(whole) : 0;
    const steps = at.mount === 'one' ? [unversionedStep(after)] : stepsOf(before, after, cas);
    const impossible: string[] = [];
    for (const [what, ...anyOf] of steps) {
      let isPossible = false;
      for (const [operation, fields] of anyOf)
        isPossible ||= await this.#wouldSucceed(operation, { ...at, ...fields });
      if (!isPossible) impossible.push(what);
    }
    return impossible;
  }

  /** Sends a request, and fails its commit so that it changes nothing. */
  async #wouldSucceed(operation: string, request: Payload): Promise<boolean> {
    const { set } = this.#v;
    set.beforeCommit = () => Promise.reject(new StrongroomError('store.disk-full', 'A trial'));
    const { code, shown } = await this.#plain(operation, request);
    set.beforeCommit = undefined;
    if (operation === 'kv.get') return !code.startsWith('auth.') && shown['partial'] !== true;
    return code === 'ok' || code === 'store.disk-full';
  }

  async #plain(operation: string, request: Payload) {
    const outcome = await this.send(operation, request);
    if (!this.#triesWrapping || outcome.code !== 'auth.permission-denied') return outcome;
    return await this.send(operation, request, WRAPPED);
  }

  async #currentVersion(whole: string): Promise<number> {
    return (await this.#v.call('kv.getMetadata', split(whole))).currentVersion;
  }
}

/** Returns the response, or all that the caller sees of the error. */
export async function outcomeOf(send: () => Promise<Payload>) {
  try {
    return { code: 'ok', shown: await send() };
  } catch (error) {
    if (!(error instanceof StrongroomError) || error.code === 'node.internal') throw error;
    const shown: Payload = { ...error.details, message: error.message };
    return { code: String(error.code), shown };
  }
}

function unversionedStep(after: StoredSecret | undefined): Step {
  if (after === undefined) return ['erase', ['kv1.delete']];
  return ['write', ['kv1.put', { data: json(after.versions[0]?.data) }]];
}

function* stepsOf(
  before: StoredSecret | undefined,
  after: StoredSecret | undefined,
  cas: number,
): Generator<Step> {
  if (after === undefined) return yield ['erase', ['kv.deleteMetadata']];
  const writes = (operation: string, data: Payload, fields = {}) =>
    [{}, { cas }].map((more) => [operation, { data: json(data), ...fields, ...more }] as const);
  const previous = before?.versions ?? [];
  const current = previous.at(-1);
  for (const { version, data } of after.versions) {
    if (version <= (current?.version ?? 0)) continue;
    const patch = patchOf(current?.data ?? {}, data);
    // A caller who may not read a secret with links has to end them.
    const puts = [...writes('kv.put', data), ...writes('kv.put', data, { replaceLinks: true })];
    yield [`write version ${version}`, ...puts, ...writes('kv.patch', patch)];
  }
  for (const old of previous) {
    const now = after.versions.find(({ version }) => version === old.version);
    if (isDeepStrictEqual(now, old)) continue;
    const named = { versions: [old.version] };
    const ofCurrent = old === current ? [['kv.delete'] as const] : [];
    if (now?.state === old.state) yield ['rewrite a version'];
    else if (now?.state === 'present') yield ['undelete', ['kv.undelete', named]];
    else if (now?.state === 'deleted') yield ['delete', ['kv.deleteVersions', named], ...ofCurrent];
    else yield ['destroy', ['kv.destroy', named]];
  }
  const { settings } = after;
  if (JSON.stringify(settings) !== JSON.stringify(before?.settings ?? {}))
    yield ['change the metadata', ['kv.putMetadata', settings], ['kv.patchMetadata', settings]];
  if (before === undefined) return;
  // The hook of a rotation gets the values, like the readers of a link.
  const hasNewLink = after.linking.some((one) => !before.linking.includes(one));
  if (hasNewLink || (after.isRotated === true && before.isRotated === false))
    yield ['pass its values on', ['kv.get']];
}

function patchOf(before: Payload, after: Payload): Payload {
  const changed = Object.keys({ ...before, ...after }).filter((one) => before[one] !== after[one]);
  return Object.fromEntries(changed.map((name) => [name, after[name] ?? null]));
}
