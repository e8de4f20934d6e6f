import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { hasCode, type Payload, StrongroomError } from '../../lib/index.ts';
import {
  fieldsFor,
  fileName,
  identifyingFields,
  nameField,
  type Operation,
  requestOf,
  updateOf,
} from '../../vault/index.ts';
import type { Cli } from '../cli.ts';
import { eachAtOnce } from '../migration/index.ts';
import { AwaitingApproval } from '../requests/approval-requests.ts';
import { createBasis } from './basis.ts';
import { readCredential } from './credentials.ts';
import { configsBeside, isMount, keyOf } from './kinds.ts';
import { READS_AT_ONCE, refusalOf, type Target } from './live-settings.ts';
import { typeOf } from './mount-types.ts';
import { type Change, differingFields, type Plan } from './plan.ts';
import { prerequisitesOf, referencesOf } from './references.ts';

const RETRY_MS = 500;
const RETRIES_MAX = 60;

interface Outcome {
  /** "differs": it was written, but the cluster shows other values. */
  readonly result: 'done' | 'differs' | 'waiting' | 'failed' | 'skipped';
  readonly reason?: string;
}

/** Sends the changes of a plan as ordinary requests. A refusal stops what depends on it, and all pruning. */
export class PlanWriter {
  readonly outcomes = new Map<Change, Outcome>();
  readonly #cli: Cli;
  readonly #plan: Plan;
  /** The changes that are not written yet, by key. */
  readonly #open: Map<string, Change>;
  readonly #credentials = new Map<Change, Payload>();
  readonly #versions = new Map<Change, number>();
  /** Changes that the next round can't help. */
  readonly #settled = new Set<Change>();
  /** Settings that exist, but still lack their circular references. */
  readonly #partial = new Set<Change>();

  constructor(cli: Cli, plan: Plan) {
    this.#cli = cli;
    this.#plan = plan;
    const changes = plan.changes.filter(({ action }) => action !== 'keep');
    this.#open = new Map(changes.map((change) => [change.key, change]));
    for (const change of changes) this.outcomes.set(change, { result: 'skipped' });
  }

  /** Reads all credentials and versions, so that a missing one changes nothing. @throws StrongroomError */
  async prepare(): Promise<void> {
    await eachAtOnce(this.#open.values(), READS_AT_ONCE, async (change) => {
      this.#credentials.set(change, await this.#readCredentials(change));
      if (change.current)
        this.#versions.set(change, (await this.#plan.live.history(change.current)).version);
    });
  }

  /** @throws StrongroomError if the cluster is lost. `outcomes` still says what was done. */
  async write(): Promise<void> {
    const writes = () => [...this.#open.values()].filter(({ file }) => file !== undefined);
    await this.#inRounds(writes);
    if (writes().length === 0) await this.#inRounds(() => [...this.#open.values()]);
  }

  /** Settings also name each other in texts, such as "role:web", so a refused one is sent again after the others. */
  async #inRounds(remaining: () => readonly Change[]): Promise<void> {
    for (let before = Number.POSITIVE_INFINITY; this.#open.size < before; ) {
      before = this.#open.size;
      for (const change of remaining())
        if (!this.#settled.has(change)) this.outcomes.set(change, await this.#attempt(change));
    }
  }

  async #attempt(change: Change): Promise<Outcome> {
    this.#cli.io.signal.throwIfAborted();
    const missing = change.file && this.#needs(change).find((key) => this.#blocks(key, change));
    if (missing) return { result: 'skipped', reason: `It needs ${missing}` };
    this.outcomes.set(change, { result: 'failed', reason: 'Interrupted, so it may be written' });
    try {
      if (!this.#partial.has(change)) await this.#requireUnchanged(change);
      if (this.#cli.options.flag('create-missing')) await createBasis(this.#cli, change);
      return change.action === 'delete' ? await this.#delete(change) : await this.#put(change);
    } catch (error) {
      // A procedure is never repeated, because another wrong password may lock an account.
      const mayRepeat = change.kind.put.run.kind === 'write' && hasCode(error, 'request.invalid');
      if (!mayRepeat) this.#settled.add(change);
      if (error instanceof AwaitingApproval) return { result: 'waiting', reason: error.message };
      const { code, message } = refusalOf(error);
      if (code === 'auth.approval-needed')
        return { result: 'failed', reason: `${message}. Request approval with --reason` };
      if (code === 'config.credential-needed')
        return {
          result: 'failed',
          reason: `${message}. To include it, refer to it in the file, and add --send-credentials ${change.key}`,
        };
      return { result: code === 'seal.consent-needed' ? 'waiting' : 'failed', reason: message };
    }
  }

  /** Without the configuration of its mount, a procedure might call a default server, or log in as the node. */
  #needs(change: Change): readonly string[] {
    const { kind, naming } = change;
    const callsServer = kind.put.engine && kind.put.run.kind === 'procedure' && nameField(kind);
    const configs = callsServer ? configsBeside(kind) : [];
    return [...prerequisitesOf(change), ...configs.map((one) => keyOf({ kind: one, naming }))];
  }

  #blocks(key: string, change: Change): boolean {
    const other = this.#open.get(key);
    return other?.file !== undefined && other !== change && !this.#partial.has(other);
  }

  /** The version was read after the plan's values, so `cas` alone would miss a change in between. */
  async #requireUnchanged(change: Change): Promise<void> {
    const { current, action } = change;
    if (current === undefined) return;
    const now = await this.#plan.live.read(current);
    if (isDeepStrictEqual(now, current.stored)) return;
    // An earlier deletion may have removed the setting, as that of an entity removes its aliases.
    if (action === 'delete' && !now) {
      this.#versions.set(change, 0);
      return;
    }
    throw new StrongroomError(
      'config.check-and-set-mismatch',
      'It has changed since the plan was made',
    );
  }

  async #delete(change: Change, retriesLeft = RETRIES_MAX): Promise<Outcome> {
    const { kind, key, current } = change;
    const cas = this.#versions.get(change);
    try {
      if (kind.delete && current) await this.#send(change, kind.delete, { ...current.target, cas });
    } catch (error) {
      // A sync destination is in use until a background job has deleted the copies of its pruned associations.
      const code: string = refusalOf(error).code;
      const hasAssociation = [...this.#open.keys()].some((other) => other.startsWith(`${key}/`));
      if (code !== 'sync.in-use' || hasAssociation || retriesLeft === 0) throw error;
      await pause(RETRY_MS, undefined, { signal: this.#cli.io.signal });
      return await this.#delete(change, retriesLeft - 1);
    }
    this.#open.delete(key);
    return { result: 'done' };
  }

  async #put(change: Change): Promise<Outcome> {
    const { kind, key, naming, current } = change;
    const { live } = this.#plan;
    const later = referencesOf(change).filter(
      (one) => one.isCircular && this.#open.has(one.key) && !live.ids.has(one.key),
    );
    if (later[0] && (current || this.#partial.has(change))) {
      this.#partial.add(change);
      return { result: 'skipped', reason: `It needs ${later[0].key}` };
    }
    const known: Record<string, unknown> = {
      ...change.values,
      ...(isMount(kind) && { type: typeOf(change) }),
    };
    for (const { field, text } of later)
      known[field] = [known[field]].flat().filter((one) => one !== text);
    const sent = { ...live.ids.resolved(change, known), ...this.#credentials.get(change) };
    const response = await this.#send(change, current ? updateOf(kind) : kind.put, {
      ...requestOf(kind, fieldsFor(kind.put, sent), current?.stored),
      ...(current?.target ?? naming),
      cas: this.#versions.get(change) ?? (await this.#impliedVersion(change)),
    });
    const written = current ?? createdTarget(change, response);
    if (later[0] !== undefined) {
      this.#partial.add(change);
      this.#versions.set(change, (await live.history(written)).version);
      return { result: 'differs', reason: `It was written without ${later[0].key}` };
    }
    const outcome = await this.#verify(change, written);
    // Other settings may need its id, which only the read returns.
    if (!kind.declared.referredBy || live.ids.has(key)) this.#open.delete(key);
    this.#settled.add(change);
    return outcome;
  }

  /** An earlier write of the plan may have created the setting too. It then has a version without an author. */
  async #impliedVersion({ kind, naming }: Change): Promise<number> {
    if (!kind.declared.isImplied) return 0;
    const { version, versions } = await this.#plan.live.history({ kind, naming, target: naming });
    return versions.at(-1)?.writtenAtMs === 0 ? version : 0;
  }

  async #verify(change: Change, written: Target): Promise<Outcome> {
    const { kind, file = change } = change;
    const { live } = this.#plan;
    const stored = await live.read(written).catch(refusalOf);
    if (stored === undefined || stored instanceof StrongroomError)
      return { result: 'differs', reason: 'It was written, but cannot be read back' };
    const wanted = { ...file, values: live.ids.named(change, file.values) };
    const fields = differingFields(wanted, live.ids.named(change, stored));
    if (fields.length === 0) return { result: 'done' };
    const names = fields.map((field) => fileName(kind, field)).join(', ');
    return {
      result: 'differs',
      reason: `It was written, but the cluster stores another ${names}: see "config diff"`,
    };
  }

  async #send({ key }: Change, operation: Operation, request: Payload): Promise<Payload> {
    const response = await this.#cli.call<string>(operation.name, fieldsFor(operation, request));
    this.#cli.warn(response, key);
    return response;
  }

  async #readCredentials({ kind, file, credentials }: Change): Promise<Payload> {
    const { source } = this.#plan;
    const values: Record<string, unknown> = {};
    for (const field of credentials) {
      try {
        const text = await readCredential(this.#cli, file?.credentials[field] ?? '', source.file);
        const isList = typeof kind.put.request[field]?.type === 'object';
        values[field] = isList ? text.trim().split(/\r?\n/) : text;
      } catch (error) {
        if (!(error instanceof StrongroomError)) throw error;
        throw source.fault(file?.lines[field] ?? 1, `${fileName(kind, field)}: ${error.message}`);
      }
    }
    return values;
  }
}

function createdTarget({ kind, naming, values }: Change, response: Payload): Target {
  if (kind.declared.identifiedBy) return { kind, naming, target: { id: response['id'] } };
  const identity = Object.fromEntries(identifyingFields(kind).map((name) => [name, values[name]]));
  return { kind, naming, target: fieldsFor(kind.get, { ...naming, ...identity }) };
}
