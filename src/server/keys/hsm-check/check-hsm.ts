/**
 * Tries on a device what a cluster would do with it, using the code of a node. The seal belongs to an invented cluster
 * whose records stay in memory. Every label contains that cluster's random id, and only these labels are destroyed.
 */
import type { KeyPairType } from '../../../formats/key-pairs/index.ts';
import {
  createPinGuard,
  defaultDeadlines,
  type KekInfo,
  openToken,
  type PinGuard,
  superviseToken,
  type Token,
  type TokenOptions,
} from '../../../hsm/index.ts';
import {
  errorMessage,
  hex,
  invariant,
  StrongroomError,
  SystemRandom,
  systemClock,
} from '../../../lib/index.ts';
import { type Logger, quietLogger, quietMetrics } from '../../../lib/telemetry/index.ts';
import { createSeal, type Pkcs11SlotConfig, type Seal, sealFactsOf } from '../../../seal/index.ts';
import { externalRecords } from '../open-root.ts';
import { inspectAuthorityKey, inspectKek, trySigning } from './key-trials.ts';

/** The check creates one KEK at the initialisation, and one in the rotation. */
const KEK_GENERATIONS = [1, 2];

interface Finding {
  readonly check: string;
  readonly result: 'works' | 'fails' | 'not tried';
  readonly tookMs: number;
  readonly detail: string;
}

interface HsmReport {
  readonly name: string;
  /** Whether the device does what it is configured for, and nothing was left in it. */
  readonly isUsable: boolean;
  readonly findings: readonly Finding[];
}

interface CheckRequest {
  readonly slots: readonly Pkcs11SlotConfig[];
  /** HSMs for managed keys, which need not be able to seal. */
  readonly hsms: readonly Pkcs11SlotConfig[];
  readonly keyTypes: readonly KeyPairType[];
  /** Logs in although the token has counted a wrong PIN. Its last try is never used. */
  readonly isAfterWrongPin: boolean;
  /** Ends the check after the running step, because a key that is being generated cannot be destroyed yet. */
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

export async function checkHsms(request: CheckRequest): Promise<readonly HsmReport[]> {
  const log: Logger = {
    ...quietLogger,
    warn: ({ output }, message) =>
      request.progress(typeof output === 'string' ? `${message}:\n${output}` : message),
  };
  const options = tokenOptions(request.isAfterWrongPin, log);
  const reports: HsmReport[] = [];
  for (const slot of [...request.slots, ...request.hsms])
    reports.push(await new HsmCheck(slot, request, options).run(request.slots.includes(slot)));
  return reports;
}

/** Returns a function that only logs in to a token, and describes it. */
export function checkLogins(isAfterWrongPin: boolean): (slot: Pkcs11SlotConfig) => Promise<string> {
  const options = tokenOptions(isAfterWrongPin, quietLogger);
  return async (slot) => {
    await using token = await openToken(slot.token, slot.pin, options);
    return deviceOf(token);
  };
}

function tokenOptions(isAfterWrongPin: boolean, log: Logger): TokenOptions {
  const random = new SystemRandom();
  const guard = cautiousGuard(createPinGuard(random), isAfterWrongPin);
  return { clock: systemClock, random, log, metrics: quietMetrics, guard };
}

const deviceOf = ({ info }: Token): string =>
  `${info.manufacturer}, ${info.model}, serial ${info.serial}`;

/** Repeated checks with a wrong PIN would leave only the last try, and then no node logs in any more. */
function cautiousGuard(guard: PinGuard, isAfterWrongPin: boolean): PinGuard {
  const accepted = new Set<string>();
  return {
    async present(token, pin, login) {
      const name = `${token.serial} ${token.label}`;
      if (token.pinCountLow && !isAfterWrongPin && !accepted.has(name)) {
        throw new StrongroomError(
          'hsm.pin-unusable',
          `Token "${token.label}" has counted a wrong PIN, so none was presented: if you are sure of this one, add --after-wrong-pin`,
        );
      }
      await guard.present(token, pin, login);
      accepted.add(name);
    },
  };
}

class HsmCheck {
  readonly #slot: Pkcs11SlotConfig;
  readonly #request: CheckRequest;
  readonly #options: TokenOptions;
  readonly #clusterId: string;
  readonly #prefix: string;
  readonly #records = externalRecords(() => undefined);
  readonly #findings: Finding[] = [];
  /** Every label that may have been created. It is noted before the attempt. */
  readonly #labels: string[] = [];
  #objectsBefore = 0;

  constructor(slot: Pkcs11SlotConfig, request: CheckRequest, options: TokenOptions) {
    this.#slot = slot;
    this.#request = request;
    this.#options = options;
    this.#clusterId = hex(options.random.bytes(16));
    this.#prefix = `strongroom/${this.#clusterId}/`;
  }

  async run(isSeal: boolean): Promise<HsmReport> {
    const report = { name: this.#slot.name, findings: this.#findings };
    if (!(await this.#step('login', () => this.#logIn()))) return { ...report, isUsable: false };
    this.#request.progress(`The labels of the temporary keys begin with ${this.#prefix}`);
    let isUsable = false;
    try {
      const seals = isSeal && (await this.#checkSeal());
      const signs = await this.#checkManagedKeys();
      isUsable = (isSeal ? seals : signs) && !this.#request.signal.aborted;
      this.#skip('change-pin, export-kek', "they change the PIN, or need the security officer's");
    } finally {
      if (!(await this.#attempt('clean-up', () => this.#cleanUp()))) isUsable = false;
    }
    return { ...report, isUsable };
  }

  async #logIn(): Promise<string> {
    await using token = await this.#openToken();
    const { firmware, objects } = await token.inventory();
    this.#objectsBefore = objects.length;
    return `${deviceOf(token)}, firmware ${firmware}`;
  }

  async #checkSeal(): Promise<boolean> {
    const { name } = this.#slot;
    this.#labels.push(...KEK_GENERATIONS.map((at) => `${this.#prefix}${name}/g${at}`));
    await using seal = this.#newSeal();
    const isFounded = await this.#step('init', async () => {
      (await seal.initialize({ shares: 0, threshold: 0 })).root[Symbol.dispose]();
      return `wraps with ${this.#kek().mechanism}`;
    });
    const changes: Readonly<Record<string, () => Promise<unknown>>> = {
      unseal: async () => {},
      'seal-wrapped mounts': () => seal.prepareSealWrap(1),
      // With `compromise`, a slot that cannot wrap the new root is an error, and is not left to catch up.
      'rotate root': () => seal.rotateRoot({ reseal: () => new Map(), compromise: true }),
      'rotate kek': () => seal.rotateKek(name),
    };
    let works = isFounded;
    for (const [check, change] of Object.entries(changes)) {
      if (works) works = await this.#step(check, () => change().then(() => this.#restart()));
      else this.#skip(check, 'an earlier step did not finish');
    }
    if (isFounded) {
      await this.#step('key ceremonies', async () => {
        await using token = await this.#openToken();
        return await inspectKek(token, this.#kek());
      });
    }
    return works;
  }

  /** Unseals with a new process and login, as a node does after a restart. */
  async #restart(): Promise<string> {
    await using seal = this.#newSeal();
    if ((await seal.unseal()).kind === 'unsealed') return '';
    throw new StrongroomError('seal.sealed', seal.status().reason);
  }

  /** @returns whether any type of key works. */
  async #checkManagedKeys(): Promise<boolean> {
    let works = false;
    await using token = superviseToken(this.#slot.token, this.#slot.pin, this.#options);
    for (const type of new Set(this.#request.keyTypes)) {
      const label = `${this.#prefix}${type}`;
      this.#labels.push(label);
      if (!(await this.#step(`managed key ${type}`, () => trySigning(token, label, type))))
        continue;
      if (!works) await this.#step('CA key ceremony', () => inspectAuthorityKey(token, label));
      works = true;
      // Small devices hold few keys. After a failure, the clean-up tries again and reports.
      await token.destroyKek(label).catch(() => undefined);
    }
    return works;
  }

  /** Uses a new process, which sees every key, and long deadlines, because short ones may be why the check failed. */
  async #cleanUp(): Promise<string> {
    const { token: address, pin } = this.#slot;
    const waitMs = Math.max(defaultDeadlines.generateMs, ...Object.values(address.deadlines ?? {}));
    const deadlines = { openMs: waitMs, loginMs: waitMs, generateMs: waitMs, callMs: waitMs };
    try {
      await using token = await openToken({ ...address, deadlines }, pin, this.#options);
      for (const label of this.#labels)
        if (await token.hasLabel(label)) await token.destroyKek(label);
      const { objects } = await token.inventory();
      if (objects.some(({ label }) => label.startsWith(this.#prefix)))
        throw new StrongroomError('hsm.key-exists', 'The token still lists a temporary key');
      const more = objects.length - this.#objectsBefore;
      return more > 0
        ? `no temporary label is left, but the token has ${more} more objects than before: did another program create them?`
        : 'no temporary key is left';
    } catch (cause) {
      throw new StrongroomError(
        'hsm.unavailable',
        `${errorMessage(cause)}. Destroy the keys whose labels begin with ${this.#prefix} with the vendor's tools`,
        { cause },
      );
    }
  }

  async #step(check: string, task: () => Promise<string>): Promise<boolean> {
    if (!this.#request.signal.aborted) return await this.#attempt(check, task);
    this.#skip(check, 'interrupted');
    return false;
  }

  async #attempt(check: string, task: () => Promise<string>): Promise<boolean> {
    const { clock } = this.#options;
    this.#request.progress(`Checking ${this.#slot.name}: ${check}`);
    const beganMs = clock.monotonicMs();
    const outcome = await task().then(
      (detail) => ({ result: 'works' as const, detail }),
      (error: unknown) => ({ result: 'fails' as const, detail: errorMessage(error) }),
    );
    this.#findings.push({ check, ...outcome, tookMs: Math.round(clock.monotonicMs() - beganMs) });
    return outcome.result === 'works';
  }

  #skip(check: string, detail: string): void {
    this.#findings.push({ check, result: 'not tried', detail, tookMs: 0 });
  }

  #openToken(): Promise<Token> {
    return openToken(this.#slot.token, this.#slot.pin, this.#options);
  }

  #newSeal(): Seal {
    const { guard: pinGuard, ...shared } = this.#options;
    const cluster = { clusterId: this.#clusterId, nodeId: 1, records: this.#records };
    // With `onWrittenOff`, unsealing looks for the mark of a lost node, as on a real one.
    return createSeal({ ...shared, ...cluster, pinGuard, slots: [this.#slot], onWrittenOff() {} });
  }

  #kek(): KekInfo {
    const kek = sealFactsOf(this.#records)?.slots[0]?.kek;
    invariant(kek !== undefined, 'An initialised HSM slot has a key', {});
    return kek;
  }
}
