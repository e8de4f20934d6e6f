/** Decides whether a write may expose a stored credential or drop a restriction (docs/guides/operations/protection.md). */
import { type Payload, StrongroomError } from '../../../lib/index.ts';
import { fieldName, isEmpty } from '../../core-operations/settings/recorded-values.ts';
import { isSameSecret } from '../../identity/same-secret.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { exposureOf } from '../../plugin/settings/credentials.ts';
import { isBound } from '../../plugin/settings/setting-fields.ts';
import { requestOf, type SettingKind } from '../../plugin/settings/setting-kinds.ts';
import { isProtected } from '../../records/protection.ts';
import { isOfTerraform } from '../../records/terraform-run.ts';
import { DAMAGED, unlessDamaged } from '../../storage/damaged.ts';
import { policyQuestion } from '../authorisation/authorise.ts';
import type { AllowedRequest } from '../resolved-request.ts';

/** Protects the setting of one request. */
export class SettingProtection {
  readonly kind: SettingKind;
  readonly #request: AllowedRequest;
  readonly #sent: Payload;
  #isOn = false;
  #hasAccounts = false;
  #held: object | undefined;
  #refusal: StrongroomError | undefined;

  /** Returns undefined if the request can weaken nothing. */
  static of(kinds: readonly SettingKind[], request: AllowedRequest): SettingProtection | undefined {
    if (request.operation.capability === 'delete') return undefined;
    const kind = kinds.find(({ declared }) => isBound(declared) || declared.restrictions);
    return kind && new SettingProtection(kind, request);
  }

  private constructor(kind: SettingKind, request: AllowedRequest) {
    this.kind = kind;
    this.#request = request;
    this.#sent = request.payload;
  }

  /** Begins an attempt. @returns the request for the handler, with the restrictions that stay. */
  async admit(c: ReadContext, values: Payload | undefined): Promise<Payload> {
    this.#isOn = isProtected(c.storage);
    await this.refresh(c);
    this.#refusal = undefined;
    if (!this.#isOn || values === undefined) return this.#sent;
    const current = requestOf(this.kind, values);
    const retained = this.#retained(current).map((name): [string, unknown] => [
      name,
      current[name],
    ]);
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
    if (!this.#isOn || !credentials || !wanted) return;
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
    if (stored.length === 0 || this.#mayReuse()) return;
    const names = stored.map((name) => fieldName(this.kind, name)).join(' and ');
    this.#refusal = new StrongroomError(
      'config.credential-needed',
      `Cannot write the setting: it would send the stored ${names} ${exposure}. Include the current value in the request. If only the vault knows it, the write needs sudo on this path`,
    );
    throw this.#refusal;
  }

  /** Checks a transaction before its commit. @throws StrongroomError `config.credential-needed` */
  check(c: ReadContext): void {
    // A procedure may have taken the refusal for a failed login, and would then discard the password that works.
    if (this.#refusal !== undefined) throw this.#refusal;
    this.admitCredentials(this.#heldIn(c));
  }

  /** The restrictions that the request does not name, although it replaces the whole setting. */
  #retained(current: Payload): readonly string[] {
    const { operation, caller } = this.#request;
    const { restrictions = [], omittedByTerraform = [], lapsing } = operation.setting ?? {};
    const isTerraform = caller !== undefined && isOfTerraform(caller.record);
    const reset = [
      ...(isTerraform ? omittedByTerraform : []),
      ...(lapsing?.(current, this.#sent) ?? []),
    ];
    return restrictions.filter(
      (name) => !reset.includes(name) && !isNamed(this.kind, this.#sent, name),
    );
  }

  /** A request without `reuseCredentials` gets it if the caller's policies would allow that, which takes `sudo`. */
  #mayReuse(): boolean {
    const { caller, request } = this.#request;
    const { reuseCredentials } = this.#sent;
    if (reuseCredentials !== undefined || caller === undefined) return reuseCredentials === true;
    const question = policyQuestion({
      ...this.#request,
      caller,
      request: { ...this.#sent, reuseCredentials: true },
      askedPath: request.askedPath,
      wrapMs: request.wrapMs,
      approved: request.approved,
    });
    return caller.acl.isRoot || [true, false].some((exists) => caller.acl.allows(question(exists)));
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
    // A restore brings the restrictions of its backup.
    if (declared.restrictions === undefined || this.#request.request.isRepair) return undefined;
    throw new StrongroomError(
      'barrier.tampered',
      'Cannot write the setting: it cannot be decrypted, so its restrictions would be lost. Restore it from a backup, or delete it first',
    );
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
