/** Decides whether a write may expose a stored credential or drop a restriction (docs/guides/operations/protection.md). */
import { isDeepStrictEqual } from 'node:util';
import { type Payload, StrongroomError } from '../../lib/index.ts';
import { fieldName, isEmpty } from '../core-operations/settings/recorded-values.ts';
import { isSameSecret } from '../identity/same-secret.ts';
import { UNPROTECTED } from '../plugin/advice.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import { exposureOf } from '../plugin/settings/credentials.ts';
import { isBound } from '../plugin/settings/setting-fields.ts';
import { requestOf, type SettingKind } from '../plugin/settings/setting-kinds.ts';
import { isProtected } from '../records/protection.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { AllowedRequest } from './resolved-request.ts';

/** Protects the setting of one request. */
export class SettingProtection {
  readonly kind: SettingKind;
  readonly #sent: Payload;
  /** The restrictions that the request does not name, although it replaces the whole setting. */
  readonly #omitted: readonly string[];
  readonly #warnings = new Set<string>();
  #isOn = false;
  #hasAccounts = false;
  #held: object | undefined;
  #values: Payload | undefined;
  #refusal: StrongroomError | undefined;

  /** Returns undefined if the request can weaken nothing. */
  static of(kinds: readonly SettingKind[], request: AllowedRequest): SettingProtection | undefined {
    if (request.operation.capability === 'delete') return undefined;
    const kind = kinds.find(({ declared }) => isBound(declared) || declared.restrictions);
    return kind && new SettingProtection(kind, request);
  }

  private constructor(kind: SettingKind, { operation, payload }: AllowedRequest) {
    this.kind = kind;
    this.#sent = payload;
    const { restrictions = [] } = operation.setting ?? {};
    this.#omitted = restrictions.filter((name) => !isNamed(kind, payload, name));
  }

  /** Begins an attempt. @returns the request for the handler, with the restrictions that stay. */
  async admit(c: ReadContext, values: Payload | undefined): Promise<Payload> {
    this.#isOn = isProtected(c.storage);
    await this.refresh(c);
    this.#values = values;
    this.#refusal = undefined;
    this.#warnings.clear();
    if (!this.#isOn || values === undefined) return this.#sent;
    const current = requestOf(this.kind, values);
    const retained = this.#omitted.map((name): [string, unknown] => [name, current[name]]);
    return { ...this.#sent, ...Object.fromEntries(retained) };
  }

  /** Reads what is to be protected. It may change while a procedure waits for the server that its caller chose. */
  async refresh(c: ReadContext): Promise<void> {
    this.#held = this.#heldIn(c);
    const { credentials } = this.kind.declared;
    this.#hasAccounts = (await credentials?.hasAccounts?.(c, this.#sent)) === true;
  }

  /** See `ProcedureContext.admitCredentials`. Each secret that the request does not contain counts as a stored one. */
  admitCredentials(wanted: object | undefined, source = this.#held): void {
    const { credentials } = this.kind.declared;
    if (!credentials || !wanted || this.#sent['reuseCredentials'] === true) return;
    // Accounts outlive the deletion of their connection, whose server is then unknown.
    const isSuccessor = this.#held === undefined && this.#hasAccounts;
    const exposure = isSuccessor
      ? 'to a new connection'
      : source && exposureOf(credentials, source, wanted);
    if (exposure === undefined) return;
    const stored = credentials.fields.filter(
      (name) => !isProvided(this.#sent[name], Reflect.get(wanted, name)),
    );
    if (this.#hasAccounts) stored.push('passwords of managed accounts');
    if (stored.length === 0) return;
    const effect = `the stored ${this.#namesOf(stored)} ${exposure}`;
    if (!this.#isOn) {
      this.#warnings.add(`${UNPROTECTED}: this write sends ${effect}`);
      return;
    }
    this.#refusal = new StrongroomError(
      'config.credential-needed',
      `Cannot write the setting: it would send ${effect}. Include the current value in the request. If only the vault knows it, set reuse_credentials=true, which needs sudo`,
    );
    throw this.#refusal;
  }

  /** Checks a transaction before its commit. @throws StrongroomError `config.credential-needed` */
  check(c: ReadContext, values: Payload | undefined): void {
    // A procedure may have taken the refusal for a failed login, and would then discard the password that works.
    if (this.#refusal !== undefined) throw this.#refusal;
    this.admitCredentials(this.#heldIn(c));
    const before = this.#values;
    if (this.#isOn || before === undefined || values === undefined) return;
    const reset = this.#omitted.filter(
      (name) => !isEmpty(before[name]) && !isDeepStrictEqual(before[name], values[name]),
    );
    if (reset.length > 0)
      this.#warnings.add(`${UNPROTECTED}: this write has reset ${this.#namesOf(reset)}`);
  }

  withWarnings(response: Payload): Payload {
    if (this.#warnings.size === 0) return response;
    const others: unknown[] = Array.isArray(response['warnings']) ? response['warnings'] : [];
    return { ...response, warnings: [...others, ...this.#warnings] };
  }

  /** A handler cannot take a credential from a damaged record either. */
  #heldIn(c: ReadContext): object | undefined {
    const { declared } = this.kind;
    const held = unlessDamaged(() =>
      declared.credentials?.held
        ? declared.credentials.held(c, this.#sent)
        : declared.stored?.(c, this.#sent),
    );
    if (held !== DAMAGED) return held;
    if (declared.restrictions === undefined) return undefined;
    throw new StrongroomError(
      'barrier.tampered',
      'Cannot write the setting: it cannot be decrypted, so its restrictions would be lost. Restore it from a backup, or delete it first',
    );
  }

  #namesOf(fields: readonly string[]): string {
    return fields.map((name) => fieldName(this.kind, name)).join(' and ');
  }
}

function isNamed(kind: SettingKind, request: Payload, name: string): boolean {
  if (kind.fields[name]?.optional === true) return request[name] !== undefined;
  const { resetFields } = request;
  const isReset =
    typeof resetFields === 'string' && resetFields.split(',').includes(fieldName(kind, name));
  return isReset || !isEmpty(request[name]);
}

function isProvided(sent: unknown, held: unknown): boolean {
  const secrets = [held].flat().filter(Boolean).map(String);
  return secrets.every((one) => typeof sent === 'string' && isSameSecret(one.trim(), sent.trim()));
}
