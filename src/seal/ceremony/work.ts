import type { Clock, Random, SecretBytes } from '../../lib/index.ts';
import type { CallOperation } from '../../lib/wire/index.ts';
import type { Pkcs11SlotConfig, SealFacts, SlotConfig } from '../index.ts';
import type { Attendee } from './attendee.ts';
import type { CeremonyFolder } from './folder.ts';
import type { Table } from './table.ts';
import type {
  Admission,
  CeremonyRecord,
  Evidence,
  Person,
  Script,
  Step,
} from './transcript/index.ts';

/** The actions that run on the machine of the ceremony, with the configuration of a node. */
export interface NodeActions {
  /** Writes a new PIN to the node's PIN file, and returns its path; undefined if the node has another source. */
  putPin(slot: string, pin: SecretBytes): Promise<string | undefined>;
  /** Returns the security officer's PIN of a rehearsal's token. People know all others. */
  officerPin(slot: string): Promise<SecretBytes | undefined>;
  /** Saves a backup, and restores it into a temporary cluster with the same HSMs. */
  tryBackup(): Promise<{ readonly sha256: string; readonly bytes: number }>;
}

/** Applies a cluster file to a new cluster, with its first token. Each method can be repeated. */
export interface Founding {
  readonly sha256: string;
  readonly hasSettings: boolean;
  applySettings(
    token: string,
  ): Promise<Pick<Evidence['apply-cluster-file'], 'failures' | 'administrator'>>;
  /** Takes each member one step further. */
  admitMembers(token: string): Promise<readonly Admission[]>;
}

/** The environment of a ceremony: a cluster with its HSMs, or a temporary one for a rehearsal. */
export interface CeremonyEnvironment extends NodeActions {
  /** How this machine reaches the tokens of the cluster's slots. */
  readonly slots: readonly SlotConfig[];
  /** How this machine reaches the HSMs whose keys engines use. Their names begin with `hsm/`. */
  readonly hsms: readonly Pkcs11SlotConfig[];
  /** Only without a cluster: the directory in which each root CA has a folder. */
  readonly authoritiesDir?: string;
  /** Calls an operation of the cluster, with a new cluster's first `token` or else the operator's own login. */
  readonly call: CallOperation<[token?: string]>;
  /** Makes later calls accept these CAs, too, because the cluster replaces its own. */
  trust?(caPem: string): Promise<void>;
  /** Opens the script's cluster file. A rehearsal has none, because settings can change other servers. */
  founding?(): Promise<Founding>;
  /** The public facts of the cluster's seal; undefined if it has no root key yet. */
  sealFacts(): Promise<SealFacts | undefined>;
}

export interface CeremonyDeps {
  readonly folder: CeremonyFolder;
  readonly environment: CeremonyEnvironment;
  readonly table: Table;
  readonly clock: Clock;
  readonly random: Random;
}

/** The context of an action. */
export interface Work {
  readonly ceremony: string;
  readonly rehearsal: boolean;
  readonly script: Script;
  readonly step: Step;
  readonly people: readonly Person[];
  readonly records: readonly CeremonyRecord[];
  readonly environment: CeremonyEnvironment;
  readonly table: Table;
  readonly folder: CeremonyFolder;
  readonly clock: Clock;
  readonly random: Random;
  /** Monotonic times, which no change of the machine's clock affects: when this run began, and when it changed each slot's PIN. */
  readonly run: { readonly startedAtMs: number; readonly pinChangedAtMs: Map<string, number> };
  /** The first token of a cluster that was founded here. After a pause, its holder is asked for it. */
  readonly firstToken: () => Promise<string | undefined>;
  /** Keeps the token in memory until this process ends. */
  saveFirstToken(token: string): void;
  /** Calls a person whom the ceremony needs to continue. @throws StrongroomError `ceremony.stopped` */
  call(person: Person, why: string): Promise<Attendee>;
}

/** Runs one step. The result is written to the transcript, which is public. */
export type Action<Name extends keyof Evidence> = (work: Work) => Promise<Evidence[Name]>;
