import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { type Payload, StrongroomError } from '../../../../src/lib/index.ts';
import {
  type Operation,
  requestOf,
  type SettingKind,
  valuesOf,
} from '../../../../src/vault/index.ts';
import { messageOfJson } from '../../../../src/vault/plugin/messages/message-json.ts';
import { pathFields, type SampleSetting } from '../../../harness/settings/every-setting.ts';
import { REACHES_OUT } from '../../../harness/settings/variations.ts';
import type { VaultFixture } from '../../../harness/vault.ts';
import { ALWAYS_SENT } from './kind-exceptions.ts';

export interface Author {
  readonly token: string;
  readonly entityId: string;
}

export function pick(values: Payload, isWanted: (name: string) => boolean): Payload {
  return Object.fromEntries(Object.entries(values).filter(([name]) => isWanted(name)));
}

/** The values of a setting; undefined if it doesn't exist. */
export async function valuesAt(
  vault: VaultFixture,
  { kind, target }: Pick<SampleSetting, 'kind' | 'target'>,
): Promise<Payload | undefined> {
  try {
    const response = await vault.call(kind.get.name, target);
    return Object.keys(response).some((name) => name !== 'revision')
      ? valuesOf(kind, response)
      : undefined;
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    if (error.traits.grpc === 'NOT_FOUND' || error.code === 'request.invalid') return undefined;
    throw error;
  }
}

/** A setting as a client sees it. Every request that it sends is checked against the history. */
export class TriedSetting {
  readonly kind: SettingKind;
  readonly sent: Payload;
  target: Payload;
  readonly #vault: VaultFixture;
  readonly #author: Author;

  constructor(vault: VaultFixture, author: Author, { kind, sent, target }: SampleSetting) {
    this.#vault = vault;
    this.#author = author;
    this.kind = kind;
    this.sent = sent;
    this.target = target;
  }

  get path(): string {
    return this.kind.get.policyPath(this.target);
  }

  /** The write for a setting that exists. */
  get update(): Operation {
    const { writes, declared, put } = this.kind;
    return writes.find(({ name }) => name === declared.updatedBy) ?? put;
  }

  /** It includes the sample's addresses, because a write without them might fall back to a real server's. */
  get alwaysSent(): Payload {
    const needed = ALWAYS_SENT[this.kind.put.name] ?? [];
    return pick(this.sent, (name) => REACHES_OUT.test(name) || needed.includes(name));
  }

  async state() {
    const { version: cas, versions } = await this.#vault.call('config.history', {
      path: this.path,
    });
    const latest = versions.at(-1);
    const version = cas && (latest?.version ?? 0);
    return { values: await valuesAt(this.#vault, this), cas, version, latest };
  }

  /** The request that replaces the current values. */
  request(values: Payload = {}, current: Payload = values): Payload {
    const { put } = this.kind;
    const fixed = {
      ...pick(this.sent, (name) => pathFields(put).includes(name)),
      ...this.alwaysSent,
    };
    const request = requestOf(
      this.kind,
      { ...fixed, ...(this.kind.declared.identifiedBy && this.target), ...values },
      current,
    );
    return pick(request, (name) => name in this.update.request);
  }

  /** Sends a write. It must add one version with its author if it changes the values, and otherwise none. */
  async send(operation: string, request: Payload, label = operation) {
    const before = await this.state();
    const outcome = await this.#vault.call(operation, request, { token: this.#author.token }).then(
      (response) => ({ response, refusal: undefined }),
      (error: unknown) => {
        if (!(error instanceof StrongroomError) || error.traits.grpc === 'INTERNAL') throw error;
        return { response: undefined, refusal: `${error.code}: ${error.message}` };
      },
    );
    if (this.kind.declared.identifiedBy && outcome.response?.['id'])
      this.target = { id: outcome.response['id'] };
    const after = await this.state();
    const isChanged =
      !isDeepStrictEqual(before.values, after.values) ||
      (before.version > 0 && after.version === 0);
    if (outcome.refusal !== undefined || !isChanged) expectUnchanged(label, before, after);
    else {
      // A new id has a new history.
      const previous = before.latest?.path === after.latest?.path ? before.latest?.version : 0;
      const added = { version: (previous ?? 0) + 1, entityId: this.#author.entityId };
      expectVersion(label, after.latest, added);
    }
    return { refusal: outcome.refusal, isChanged, before, after };
  }

  /** @returns the values afterwards, or why it is refused. */
  async rollBack(version: number): Promise<Payload | string | undefined> {
    const plan = await this.#vault
      .call('config.planRollback', { path: this.path, version })
      .catch(String);
    if (typeof plan === 'string') return plan;
    const write = plan.operation === this.update.name ? this.update : this.kind.put;
    const request = messageOfJson(write.request, JSON.parse(plan.request));
    const { refusal, after } = await this.send(plan.operation, request, 'a rollback');
    return refusal ?? after.values;
  }
}

function expectUnchanged(label: string, before: object, after: object): void {
  expect.soft(after, `${label} changes nothing`).toEqual(before);
}

function expectVersion(label: string, latest: unknown, added: object): void {
  expect.soft(latest, `${label} adds a version`).toMatchObject(added);
}
