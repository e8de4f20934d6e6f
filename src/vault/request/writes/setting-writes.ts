/** The one path of every request that changes a setting (docs/design/settings.md). */

import { isDeepStrictEqual } from 'node:util';
import {
  ANY_CODE,
  isPayload,
  type Payload,
  rethrowUnless,
  StrongroomError,
} from '../../../lib/index.ts';
import { withoutDefaults } from '../../core-operations/settings/file-values.ts';
import { isEmpty } from '../../core-operations/settings/recorded-values.ts';
import {
  historyOf,
  ownerOf,
  POLICY_KIND,
  recordVersion,
  requireApprovedVersion,
  UNCOUNTED_MIN,
  versionInForce,
} from '../../core-operations/settings/setting-history.ts';
import {
  namingFields,
  pathOf,
  readValues,
  type SettingRef,
  settingOf,
} from '../../core-operations/settings/setting-ref.ts';
import { retainSetting } from '../../deleted-items/deleted-settings.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import type { IdentityTies } from '../../plugin/settings/setting.ts';
import { nameField, type SettingKind } from '../../plugin/settings/setting-kinds.ts';
import { admitFields } from '../../plugin/settings/tenant-guards.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { AllowedRequest } from '../resolved-request.ts';
import { SettingProtection } from './setting-protection.ts';

/** A setting at one point of a transaction. */
interface State {
  readonly setting: SettingRef;
  /** Undefined if it doesn't exist. */
  readonly values: Payload | undefined;
  readonly stored: object | undefined;
  readonly ties: IdentityTies | undefined;
}

/** The kinds of settings that each operation changes, by its name. */
export function kindsByWrite(
  kinds: readonly SettingKind[],
): ReadonlyMap<string, readonly SettingKind[]> {
  const byWrite = new Map<string, readonly SettingKind[]>();
  for (const kind of kinds.filter(({ put }) => put.name !== POLICY_KIND))
    for (const { name } of kind.writes) byWrite.set(name, [...(byWrite.get(name) ?? []), kind]);
  return byWrite;
}

/** One request that changes settings. A procedure may have several transactions, each with several attempts. */
export class SettingWrite {
  readonly protection: SettingProtection | undefined;
  readonly #deps: RequestDeps;
  readonly #kinds: readonly SettingKind[];
  readonly #request: AllowedRequest;
  /** Whether an earlier transaction of this request has committed a change. */
  #hasChanged = false;

  constructor(deps: RequestDeps, kinds: readonly SettingKind[], request: AllowedRequest) {
    this.#deps = deps;
    this.#kinds = kinds.filter(
      ({ declared }) => declared.concerns?.(request.operation.name, request.payload) !== false,
    );
    this.#request = request;
    this.protection = SettingProtection.of(kinds, request);
  }

  /** Runs a handler that has one transaction. @throws StrongroomError */
  async write(
    c: WriteContext,
    handle: (request: Payload) => Payload | Promise<Payload>,
  ): Promise<Payload> {
    const request = await this.admit(c);
    return await this.transact(c, () => handle(request));
  }

  /**
   * Checks the request before its handler runs, because that may call another server.
   * @returns the request for the handler.
   * @throws StrongroomError
   */
  async admit(c: ReadContext): Promise<Payload> {
    const { operation, payload } = this.#request;
    admitFields(c.egress, operation.request, payload);
    if (c.approvedRevision !== undefined && operation.run.kind === 'procedure') {
      using scratch = this.#deps.storage.transaction();
      for (const kind of this.#kinds) {
        const state = await this.#stateOf(c, kind);
        if (state !== undefined) requireApprovedVersion(c, scratch, state.setting);
      }
    }
    for (const kind of this.#kinds.filter((one) => this.#hasCas(one))) {
      const setting = await settingOf(c, kind, payload);
      const values = setting && (await readValues(c, setting));
      const stored = setting && values && kind.declared.stored?.(c, setting.target);
      this.#requireVersion(c, setting, { values, stored });
    }
    if (this.protection === undefined) return payload;
    const state = await this.#stateOf(c, this.protection.kind);
    return await this.protection.admit(c, state?.values);
  }

  /** Runs the work of one transaction, and records what it has changed. @throws StrongroomError */
  async transact<T>(c: WriteContext, work: () => T | Promise<T>): Promise<T> {
    if (!this.#hasChanged) await this.protection?.refresh(c);
    const states = [];
    for (const kind of this.#kinds) states.push({ kind, before: await this.#stateOf(c, kind) });
    for (const { kind, before } of states)
      if (before && kind.delete?.name === this.#request.operation.name) this.#retain(c, before);
    const result = await work();
    for (const { kind, before } of states) {
      const after = await this.#stateOf(c, kind, isPayload(result) ? result : undefined);
      if (kind === this.protection?.kind) this.protection.check(c);
      // A rename, or a deletion by id, leaves the old path.
      const isSame = before && after && pathOf(before.setting) === pathOf(after.setting);
      if (before && !isSame)
        this.#record(c, before, await stateIfReadable(c, () => before.setting));
      this.#record(c, isSame ? before : undefined, after);
    }
    return result;
  }

  #record(c: WriteContext, before: State | undefined, after: State | undefined): void {
    if (after === undefined) return;
    const { setting, values } = after;
    const isChanged = before === undefined || !isDeepStrictEqual(before?.values, values);
    const isStored = isChanged || !isDeepStrictEqual(before?.stored, after.stored);
    const credentials =
      isStored && values && !this.#hasChanged ? this.#credentialsBeside(setting.kind, values) : [];
    if (!isChanged && credentials.length === 0) return;
    // Another request may have changed the setting since the procedure was admitted.
    if (
      this.#request.operation.run.kind === 'procedure' &&
      !this.#hasChanged &&
      this.#hasCas(setting.kind)
    )
      this.#requireVersion(c, setting, before);
    if (!this.#hasChanged) requireApprovedVersion(c, c.storage, setting);
    if (!this.#hasChanged) this.#request.request.undeleted?.settle?.(c.storage);
    c.afterCommit(() => {
      this.#hasChanged = true;
    });
    recordVersion(c, setting, before?.values, values, credentials, before?.ties);
  }

  /** The deletion of a role or group is one transaction, so nothing is retained if the handler refuses it. */
  #retain(c: WriteContext, { setting, values }: State): void {
    if (values === undefined || this.#request.operation.run.kind !== 'write') return;
    const { kind, target } = setting;
    retainSetting(c, this.#deps.deletedItems, kind, {
      mount: ownerOf(c, kind),
      path: pathOf(setting),
      values: { ...values, ...namingFields(setting) },
      hidden: kind.declared.undelete?.save(c, target),
    });
  }

  /** The secret fields of the request that no read returns. */
  #credentialsBeside({ fields }: SettingKind, values: Payload): readonly string[] {
    const { operation, payload } = this.#request;
    return Object.entries(operation.request)
      .filter(([name, { sensitive }]) => sensitive && !(name in values) && !isEmpty(payload[name]))
      .map(([name]) => name)
      .filter((name) => (operation.request[name]?.olderNameFor ?? name) in fields);
  }

  #stateOf(c: ReadContext, kind: SettingKind, response?: Payload): Promise<State | undefined> {
    return stateIfReadable(c, () => settingOf(c, kind, this.#request.payload, response));
  }

  #hasCas(kind: SettingKind): boolean {
    const { operation, payload } = this.#request;
    return (
      payload['cas'] !== undefined && (this.#kinds.length === 1 || kind.put.name === operation.name)
    );
  }

  #requireVersion(
    c: ReadContext,
    setting: SettingRef | undefined,
    { values, stored }: Partial<State> = {},
  ): void {
    const current = setting ? versionInForce(historyOf(c, setting, values)) : 0;
    const cas = Number(this.#request.payload['cas']);
    if (cas === current) return;
    if (cas === 0 && setting && values && isUnwritten(setting, values, stored)) return;
    const verb = this.#request.operation.capability === 'delete' ? 'delete' : 'write';
    const expected = cas === 0 ? 'a new setting' : `version ${cas}`;
    const shown = current < UNCOUNTED_MIN ? current : 'the `version` at sys/config/history/PATH';
    const found = current === 0 ? 'it does not exist' : `its current version is ${shown}`;
    throw new StrongroomError(
      'config.check-and-set-mismatch',
      `Cannot ${verb} the setting: check-and-set expected ${expected}, but ${found}`,
    );
  }
}

/** The read of a setting without a name may show defaults before the first write, and after a deletion. */
function isUnwritten({ kind, target }: SettingRef, values: Payload, stored: unknown): boolean {
  if (nameField(kind) !== undefined) return false;
  // A record may hold nothing but credentials, which the values lack.
  if (kind.declared.stored) return stored === undefined;
  return isEmpty(withoutDefaults({ kind, naming: target, values }));
}

/** A damaged or misnamed setting has no state, so that the handler alone decides whether it can be repaired. */
async function stateIfReadable(
  c: ReadContext,
  find: () => SettingRef | Promise<SettingRef | undefined>,
): Promise<State | undefined> {
  try {
    const setting = await find();
    if (setting === undefined) return undefined;
    const values = await readValues(c, setting);
    const ties = setting.kind.declared.ties?.(c, setting.target);
    return { setting, values, ties, stored: setting.kind.declared.stored?.(c, setting.target) };
  } catch (error) {
    rethrowUnless(error, ANY_CODE);
    return undefined;
  }
}
