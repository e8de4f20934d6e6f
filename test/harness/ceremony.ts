import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeProcess } from '../../chaos/index.ts';
import { freePorts } from '../../src/cli/local-cluster/index.ts';
import { connect } from '../../src/client/index.ts';
import { pinFromFile, type TokenAddress, type WrapMechanism } from '../../src/hsm/index.ts';
import { SecretBytes, SystemRandom, systemClock, utf8Bytes } from '../../src/lib/index.ts';
import {
  answeringTable,
  answerQuestion,
  beginCeremony,
  type CeremonyDeps,
  type CeremonyEnvironment,
  CeremonyFolder,
  clusterEnvironment,
  codeLines,
  ENGINE_HSM,
  explainQuestion,
  makeIdentity,
  type Player,
  type RemotePlayer,
  readQuestion,
  resumeCeremony,
  type Table,
  unlockIdentity,
} from '../../src/seal/ceremony/index.ts';
import type { NodeConfigInput } from '../../src/server/config/index.ts';
import { SO_PIN } from './softhsm.ts';

export const random = new SystemRandom();
const PASSPHRASE = 'correct horse battery';

/** Cheap passphrase hashes, because a ceremony unlocks identities many times. */
const COST = 8;

/** People with their own identities. */
export async function makePlayers(
  seats: readonly (readonly [name: string, role: Player['role']])[],
): Promise<readonly Player[]> {
  return Promise.all(
    seats.map(async ([name, role]) => ({
      role,
      locked: await makeIdentity(name, PASSPHRASE, random, Date.now(), COST),
      passphrase: async () => PASSPHRASE,
    })),
  );
}

/** The same person on a machine of their own, which checks the transcript before it signs. */
export function elsewhere({ role, locked, passphrase }: Player): RemotePlayer {
  const { name, key, box } = locked;
  return {
    role,
    card: { name, key, box },
    async answer(document) {
      const read = readQuestion(document, 'of a test');
      explainQuestion(read, locked);
      using identity = await unlockIdentity(locked, await passphrase());
      return codeLines(await answerQuestion(identity, read)).join('\n');
    },
  };
}

/** Answers all questions automatically. `overrides` replace single answers. */
export function tableOf(
  players: readonly (Player | RemotePlayer)[],
  overrides: Partial<Table> = {},
  excuse?: string,
): Table {
  return { ...answeringTable(players, excuse, () => {}), ...overrides };
}

/** A slot with an HSM, as the node's configuration and the ceremony describe it. */
export interface TokenSlot {
  readonly name: string;
  readonly address: TokenAddress;
  readonly pinFile: string;
  readonly mechanism?: WrapMechanism;
}

interface Slots {
  readonly tokens: readonly TokenSlot[];
  /** Names of slots that are opened with shares. */
  readonly shares: readonly string[];
  /** HSMs with keys for engines. */
  readonly engines?: readonly TokenSlot[];
  readonly backups?: NodeConfigInput['backups'];
}

/** A real node, with the tokens of its slots for a ceremony. */
export class CeremonyGround implements AsyncDisposable {
  readonly node: NodeProcess;
  readonly ground: CeremonyEnvironment & AsyncDisposable;
  readonly #folder: string;

  /** Makes only these tokens available from the node's next start. */
  readonly reach: (tokens: readonly TokenSlot[]) => void;

  private constructor(
    folder: string,
    node: NodeProcess,
    ground: CeremonyEnvironment & AsyncDisposable,
    reach: (tokens: readonly TokenSlot[]) => void,
  ) {
    this.#folder = folder;
    this.node = node;
    this.ground = ground;
    this.reach = reach;
  }

  /** @param founded slots for which the node gets keys without a ceremony; without it, the node has none. */
  static async start(folder: string, slots: Slots, founded?: Slots): Promise<CeremonyGround> {
    const [api = 0, peer = 0] = await freePorts(2);
    const configWith = (some: Slots): NodeConfigInput => ({
      name: 'n1',
      dataDir: join(folder, 'n1'),
      api: { listen: `127.0.0.1:${api}` },
      peer: { listen: `127.0.0.1:${peer}` },
      bootstrap: true,
      backups: some.backups,
      seal: { slots: [...some.tokens.map(asNodeSlot), ...some.shares.map(asShares)] },
      hsms: (slots.engines ?? []).map(asEngineHsm),
    });
    const node = new NodeProcess(folder, configWith(founded ?? slots));
    await node.start();
    const ca = readFileSync(join(node.dataDir, 'tls', 'ca.pem'), 'utf8');
    const open = (token: string | undefined, newCaPem = '') =>
      connect({ addresses: [node.ready.apiAddress], ca: ca + newCaPem, token });
    let own: string | undefined;
    if (founded !== undefined) {
      await using client = await open(undefined);
      const counts = founded.shares.length === 0 ? {} : { shares: 3, threshold: 2 };
      own = (await client.call('seal.init', counts, { timeoutMs: 60_000 })).rootToken;
      // The node reads further slots from its configuration, before the cluster has them.
      await node.stop();
      node.configure(configWith(slots));
      await node.start();
    }
    const reached = [...slots.tokens.map(asReached), ...slots.shares.map(asShares)];
    const hsms = (slots.engines ?? []).map((hsm) => ({
      ...asReached(hsm),
      name: `${ENGINE_HSM}${hsm.name}`,
    }));
    const ground = clusterEnvironment(
      { slots: reached, hsms },
      (token, pem) => open(token ?? own, pem),
      {
        async putPin(slot, pin) {
          const file = slots.tokens.find(({ name }) => name === slot)?.pinFile;
          if (file === undefined) return undefined;
          rmSync(file);
          writeFileSync(file, pin.reveal(), { mode: 0o400 });
          return file;
        },
        officerPin: async () => SecretBytes.take(utf8Bytes(SO_PIN)),
        tryBackup: () => Promise.reject(new Error('Backups are tried by the command line')),
      },
    );
    return new CeremonyGround(folder, node, ground, (tokens) =>
      node.configure(configWith({ tokens, shares: [] })),
    );
  }

  parts(table: Table, name: string, more: Partial<CeremonyDeps> = {}): CeremonyDeps {
    const folder = new CeremonyFolder(join(this.#folder, name));
    return { folder, environment: this.ground, table, clock: systemClock, random, ...more };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.ground[Symbol.asyncDispose]();
    await this.node.stop('SIGKILL');
  }
}

const asShares = (name: string) => ({ name, kind: 'shamir' as const });

const asReached = ({ name, address, pinFile, mechanism }: TokenSlot) => ({
  name,
  kind: 'pkcs11' as const,
  token: address,
  pin: pinFromFile(pinFile),
  mechanism,
});

const asEngineHsm = (hsm: TokenSlot) => {
  const { kind: _, ...own } = asNodeSlot(hsm);
  return own;
};

const asNodeSlot = ({ name, address, pinFile, mechanism }: TokenSlot) => ({
  name,
  kind: 'pkcs11' as const,
  module: address.module,
  token: address.label,
  pinFile,
  environment: { ...address.environment },
  ...(mechanism === undefined ? {} : { mechanism }),
});

export { beginCeremony, resumeCeremony };
