import {
  type Cancellation,
  type Clock,
  type Random,
  StrongroomError,
  VAULT_CURRENT,
} from '../../lib/index.ts';
import { WAITING_MS_DEFAULT, waitingSetting } from '../going-back/waiting-time.ts';
import { addMount } from '../mounts/add-mount.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { DEFAULT_POLICY_NAME, ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { putDefaultPolicy } from '../policy-store/default-policy.ts';
import { ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { reportedVersion } from '../records/reported-version.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';
import { TOKEN_KEY_PATH } from '../tokens/authenticator.ts';
import { hashToken, newAccessor } from '../tokens/token-name.ts';
import { addToken } from '../tokens/token-store.ts';

/** The description of the engine `secret/` in a new vault. */
export const FIRST_DESCRIPTION = 'key/value secret storage';

const TOKEN_KEY_BYTES = 32;
const single = systemArea(ROOT_NAMESPACE, systemKind.single);

export function isBootstrapped(storage: StorageAccess): boolean {
  using view = storage.view();
  return hasContent(view);
}

/** Anybody may initialise an empty vault, so the loss of one record must not make it look empty. */
function hasContent(storage: StorageView): boolean {
  const policies = systemArea(ROOT_NAMESPACE, systemKind.policy);
  return storage.has(single, TOKEN_KEY_PATH) || storage.has(policies, [DEFAULT_POLICY_NAME]);
}

function addTokenKey(storage: StorageTransaction, random: Random): Uint8Array {
  const key = random.bytes(TOKEN_KEY_BYTES);
  storage.put(single, TOKEN_KEY_PATH, key);
  return key;
}

/** Sets up a new vault in one transaction, so a failure leaves nothing behind. */
export async function bootstrapVault(deps: {
  readonly runner: TransactionRunner;
  readonly engines: readonly Plugin[];
  /** Omits the engine `secret/`. */
  readonly isEmpty: boolean;
  readonly rootToken: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: Cancellation;
}): Promise<{ readonly rootToken: string }> {
  const { runner, engines, isEmpty, clock, random, signal } = deps;
  const nowMs = clock.wallMs();
  const outcome = await runner.run(
    async (storage) => {
      if (hasContent(storage)) {
        throw new StrongroomError('seal.already-initialized', 'The vault is already initialised');
      }
      const key = addTokenKey(storage, random);
      putDefaultPolicy(storage, ROOT_NAMESPACE);
      waitingSetting.put(storage, { waitingMs: WAITING_MS_DEFAULT });
      reportedVersion.put(storage, { version: VAULT_CURRENT });
      const kv = isEmpty ? undefined : engines.find((engine) => engine.type === 'kv');
      if (kv !== undefined) {
        await addMount(storage, {
          kind: 'secrets',
          path: 'secret',
          type: kv.type,
          description: FIRST_DESCRIPTION,
          options: {},
          plugins: engines,
          namespace: ROOT_NAMESPACE,
          nowMs,
          random,
        });
      }
      const rootToken = addRootToken(storage, key, { random, nowMs, text: deps.rootToken });
      return { rootToken };
    },
    { signal },
  );
  if (outcome.kind === 'done') return outcome.result;
  throw new StrongroomError('seal.already-initialized', 'The vault is already initialised');
}

/** Adds another root token, and replaces a lost token key. @throws StrongroomError `seal.uninitialized` */
export async function makeRootToken(deps: {
  readonly runner: TransactionRunner;
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: Cancellation;
  /** The token's lifetime; 0: until someone revokes it. */
  readonly ttlMs: number;
  readonly text: string;
}): Promise<{ readonly rootToken: string; readonly revision: number }> {
  const { runner, clock, random, signal, ttlMs, text } = deps;
  const nowMs = clock.wallMs();
  const outcome = await runner.run(
    (storage) => {
      if (!hasContent(storage)) throw notSetUp();
      const key = storage.get(single, TOKEN_KEY_PATH) ?? addTokenKey(storage, random);
      return addRootToken(storage, key, { random, nowMs, ttlMs, text });
    },
    { signal },
  );
  if (outcome.kind === 'done') return { rootToken: outcome.result, revision: outcome.revision };
  throw notSetUp();
}

function addRootToken(
  storage: StorageTransaction,
  key: Uint8Array,
  {
    random,
    nowMs,
    ttlMs = 0,
    text: rootToken,
  }: {
    readonly random: Random;
    readonly nowMs: number;
    readonly ttlMs?: number;
    readonly text: string;
  },
): string {
  const location = { namespace: ROOT_NAMESPACE, hash: hashToken(key, rootToken) };
  addToken(storage, location, {
    accessor: newAccessor(random),
    depth: 0,
    policies: [ROOT_POLICY_NAME],
    path: 'auth/token/root',
    meta: {},
    displayName: 'root',
    usesLeft: 0,
    createdAtMs: nowMs,
    expiresAtMs: ttlMs === 0 ? 0 : nowMs + ttlMs,
    creationTtlMs: ttlMs,
    explicitMaxTtlMs: 0,
    periodMs: 0,
    renewable: false,
    lastRenewedAtMs: 0,
  });
  return rootToken;
}

function notSetUp(): StrongroomError {
  return new StrongroomError(
    'seal.uninitialized',
    'The vault is not initialised: run operator init',
  );
}
