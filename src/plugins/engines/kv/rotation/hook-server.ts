import { hasCode, hex, type Random, StrongroomError } from '../../../../lib/index.ts';
import type { StorageTransaction } from '../../../../vault/index.ts';
import type { Login, PasswordServer } from '../../../account-rotation/index.ts';
import { resolvedNow, withValues } from './changing-secret.ts';
import type { Hook, HookAction, HookResponse } from './hook.ts';
import { HOOK_PAUSED, hostOf } from './hook-outlets.ts';
import type { SecretRotationContext } from './rotation-context.ts';
import {
  loginOf,
  type RotatedValues,
  type Rotation,
  type RotationState,
  rotations,
  states,
  valuesOf,
} from './rotation-records.ts';

const EMPTY_SECRET = '{}';
const FAILED = {
  set: 'a value could not be set',
  test: 'the new value does not work',
  retire: 'an old value could not be retired',
} as const;

interface HookDeps {
  readonly hook: Hook;
  readonly random: Random;
}

/** Adapts a secret's hook to the interface of a server with passwords, because the rotator only supports those. */
export class HookServer implements PasswordServer {
  readonly isSure = true;
  readonly #c: SecretRotationContext;
  readonly #path: string;
  readonly #rotation: Rotation;
  readonly #hook: HookDeps;
  /** The last error of the hook. */
  why = '';

  constructor(c: SecretRotationContext, path: string, rotation: Rotation, hook: HookDeps) {
    this.#c = c;
    this.#path = path;
    this.#rotation = rotation;
    this.#hook = hook;
  }

  async setPassword(login: Login): Promise<void> {
    const state = await this.#state();
    const { next } = state;
    // The request restores the previous value if it is not for the pending one. The rotator does that when a new value
    // doesn't work.
    const isBack = next !== undefined && valuesOf(next).id !== valuesOf(login).id;
    const response = await this.#send('set', login, isBack ? next : state.login, state);
    if (response.kind === 'silent') throw unreachable(this.why);
    if (response.kind === 'refused') {
      // After a refusal, the value is tested: an earlier attempt may have set it without a response, and a value that
      // works must not be discarded.
      const { why } = this;
      if ((await this.tryLogin(login)) === 'accepted') return;
      this.why = why;
      throw refused(why);
    }
    if (isBack) await this.#end(next, login, state);
    else await this.#storeReturned(valuesOf(login).id, response);
  }

  async tryLogin(login: Login): Promise<'accepted' | 'refused'> {
    const state = await this.#state();
    const { values } = answeredOf(state, login);
    const missing = this.#rotation.hookFields.find((field) => !Object.hasOwn(values, field));
    if (missing !== undefined) {
      this.why ||= `the hook returned no value for ${JSON.stringify(missing)}`;
      return 'refused';
    }
    const response = await this.#send('test', login, state.login, state);
    if (response.kind === 'silent') throw unreachable(this.why);
    return response.kind === 'done' ? 'accepted' : 'refused';
  }

  async dropPassword(previous: Login, current: Login): Promise<void> {
    await this.#end(previous, current, await this.#state());
  }

  async #end(login: Login, current: Login, state: RotationState): Promise<void> {
    const response = await this.#send('retire', login, current, state);
    if (response.kind === 'silent') throw unreachable(this.why);
    if (response.kind !== 'refused') return;
    // After a refusal, the value is tested, because an earlier attempt may have retired it without a response.
    const { why } = this;
    if ((await this.tryLogin(login)) === 'accepted') throw refused(why);
  }

  async #state(): Promise<RotationState> {
    const { mount } = this.#c;
    const state = await this.#c.transact((storage) => states.read({ storage, mount }, this.#path));
    return state ?? { login: loginOf({ id: '', values: {} }), rotatedAtMs: 0, dueAtMs: 0 };
  }

  async #storeReturned(id: string, { values }: Extract<HookResponse, { kind: 'done' }>) {
    const { hookFields } = this.#rotation;
    if (hookFields.length === 0) return;
    const returned = Object.entries(values).filter(([field]) => hookFields.includes(field));
    const answered = { id, values: Object.fromEntries(returned) };
    const { mount } = this.#c;
    await this.#c.transact((storage) => {
      const at = { storage, mount };
      const state = states.read(at, this.#path);
      if (state?.next !== undefined && valuesOf(state.next).id === id)
        states.write(at, this.#path, { ...state, answered }, 1);
    });
  }

  /** Sends one request to the secret's hook. @param current the value that applications use, or have used until now. */
  async #send(
    action: HookAction,
    login: Login,
    current: Login,
    state: RotationState,
  ): Promise<HookResponse> {
    const { mount, nowMs } = this.#c;
    const location = { mount, path: this.#path };
    const { data = EMPTY_SECRET, ...found } = await this.#c.transact((storage) => ({
      ...resolvedNow(storage, location, nowMs),
      isPaused: rotations.read({ storage, mount }, this.#path)?.isPaused,
    }));
    const why = found.isPaused === true ? HOOK_PAUSED : await this.#record(found.sources);
    if (why !== undefined) {
      // This is no refusal, because a value that the hook may already have set must not be discarded.
      this.why = `${FAILED[action]}: ${why}`;
      return { kind: 'silent', why };
    }
    const wanted = answeredOf(state, login);
    const other = answeredOf(state, current);
    // Hooks may answer a repeated id from a cache, so each test has a new one.
    const id =
      action === 'test'
        ? `test-${hex(this.#hook.random.bytes(12))}`
        : `${action}-${wanted.id || 'first'}-${other.id || 'first'}`;
    const changes = action !== 'test';
    const about = {
      action,
      id,
      ...(changes ? { order: await this.#orderOf(id) } : {}),
      namespace: this.#rotation.namespacePath,
      secret: `${mount.path}/${this.#path}`,
    };
    // The secret's data is inserted as JSON text, because parsing could change numbers.
    const secrets = `"data":${withValues(data, wanted)},"current":${withValues(data, other)}`;
    const body = `${JSON.stringify(about).slice(0, -1)},${secrets}}`;
    const response = await this.#hook.hook({
      action,
      id,
      body,
      isWanted: () => (changes ? this.#isLast(id) : Promise.resolve(true)),
    });
    if (response.kind !== 'done')
      this.why = `${FAILED[action]}: the hook failed because ${response.why}`;
    return response;
  }

  /** Records that the secret goes to the hook. @returns why it must not, if the record has failed. */
  async #record(sources: readonly string[]): Promise<string | undefined> {
    const { mount, recordDelivery } = this.#c;
    const { hookUrl, hookProgram } = this.#rotation;
    const target = hookProgram || hostOf(hookUrl);
    const at = `${mount.path}/rotation`;
    try {
      await recordDelivery({
        operation: 'kv.callHook',
        at,
        target,
        mount,
        path: this.#path,
        sources,
      });
      return undefined;
    } catch (error) {
      if (!hasCode(error, 'audit.sink-failed')) throw error;
      return 'the hook was not called, because no audit sink took its record';
    }
  }

  /**
   * Returns the sequence number of a request to a hook. Retries have the same one, and later requests a higher one, so
   * that a hook can ignore late requests from a previous leader.
   */
  async #orderOf(id: string): Promise<number> {
    const { mount, nowMs } = this.#c;
    return await this.#c.transact((storage) => {
      const at = { storage, mount };
      const rotation = rotations.read(at, this.#path);
      if (rotation?.asked?.id === id) return rotation.asked.order;
      // The number is at least the current time, so that it is higher than the numbers of a deleted rotation of the
      // same secret.
      const order = Math.max((rotation?.asked?.order ?? 0) + 1, nowMs);
      if (rotation !== undefined)
        rotations.write(at, this.#path, { ...rotation, asked: { id, order } });
      return order;
    });
  }

  async #isLast(id: string): Promise<boolean> {
    const { mount } = this.#c;
    try {
      const read = (storage: StorageTransaction) => rotations.read({ storage, mount }, this.#path);
      return (await this.#c.transact(read))?.asked?.id === id;
    } catch {
      // The transaction fails if this node is no longer the leader, and the request is then not retried.
      return false;
    }
  }
}

/** Adds the values that the hook has returned for a login. */
function answeredOf({ answered }: RotationState, login: Login): RotatedValues {
  const own = valuesOf(login);
  if (answered === undefined || answered.id !== own.id) return own;
  return { ...own, values: { ...own.values, ...answered.values } };
}

function unreachable(why: string): StrongroomError {
  return new StrongroomError('account.server-unreachable', `Cannot rotate the secret: ${why}`);
}

function refused(why: string): StrongroomError {
  return new StrongroomError('account.refused', `Cannot rotate the secret: ${why}`);
}
