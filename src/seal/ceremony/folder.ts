import {
  closeSync,
  existsSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { StrongroomError, takeProcessLock } from '../../lib/index.ts';
import {
  type CeremonyRecord,
  type ConsentEvidence,
  digestOf,
  lineOf,
  readTranscript,
  spoken,
} from './transcript/index.ts';

const FOUNDING_FILE = 'founding-progress.json';

interface FoundingProgress {
  /** Set once all settings are applied, and this administrator has logged in. */
  readonly administrator?: string;
  /** The ids of the consents to members that the custodians were asked for. */
  readonly consents?: readonly string[];
  /** Set once only the first token's revocation is left, with the id of its cluster. */
  readonly revokingIn?: string;
}

/** A secret that only one person can open. */
export interface SealedBox {
  readonly name: string;
  /** The box's content in words, such as `share 2 of slot shares` or `first token`. */
  readonly what: string;
  readonly slot: string;
  /** For a share: the id of its set, and its number in the set. */
  readonly set: string;
  readonly index: number;
  /** The sealed secret, in hex. */
  readonly sealed: string;
}

/** The name of the box with the first token of a new cluster. */
export const FIRST_TOKEN = 'the first token';

const OWNER_ONLY = 0o600;
/** The disk space reserved for data that must be written after an irreversible change. */
const RESERVED_BYTES = 1024 * 1024;

/** The files of a ceremony. Everything in them is public, or sealed to one person. */
export class CeremonyFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  get transcript(): string {
    return join(this.path, 'transcript.jsonl');
  }

  get boxesFile(): string {
    return join(this.path, 'boxes.json');
  }

  get #consentFile(): string {
    return join(this.path, 'awaited-consent.json');
  }

  get #reserve(): string {
    return join(this.path, 'reserved-space');
  }

  /** Creates the folder of a new ceremony. @throws StrongroomError `cli.file-exists` if it already has one. */
  create(): void {
    const isBegun = (statSync(this.transcript, { throwIfNoEntry: false })?.size ?? 0) > 0;
    if (isBegun) {
      throw new StrongroomError(
        'cli.file-exists',
        `Cannot begin a ceremony in ${this.path}: one already exists; continue with "strongroom ceremony resume ${this.path}", or name another folder with --folder`,
      );
    }
    this.#attempt(() => {
      mkdirSync(this.path, { recursive: true, mode: 0o700 });
      rmSync(join(this.path, FOUNDING_FILE), { force: true });
      writeFileSync(this.transcript, '', { mode: OWNER_ONLY });
    });
  }

  /** Removes a previous rehearsal. A real ceremony stays, and makes `create` fail. */
  clearRehearsal(): void {
    if (!existsSync(this.transcript)) return;
    const isEmpty = readFileSync(this.transcript).length === 0;
    if (!isEmpty && !this.records().every((record) => record.rehearsal)) return;
    using _held = this.hold();
    for (const file of [this.transcript, this.boxesFile]) rmSync(file, { force: true });
  }

  /** Removes the transcript, and the folder unless it has other files. */
  discard(): void {
    {
      using _held = this.hold();
      rmSync(this.transcript);
    }
    if (readdirSync(this.path).length === 0) rmdirSync(this.path);
  }

  /**
   * Locks the ceremony, because two terminals would overwrite each other's records.
   * @throws StrongroomError `ceremony.stopped` while another process uses it.
   */
  hold(): Disposable {
    const lock = takeProcessLock(join(this.path, 'in-use'));
    if (lock !== undefined) return lock;
    throw new StrongroomError(
      'ceremony.stopped',
      `Cannot continue the ceremony in ${this.path}: it is running in another terminal`,
    );
  }

  /** Returns the complete records. An incomplete last one is left out. */
  records(): readonly CeremonyRecord[] {
    let text: string;
    try {
      text = readFileSync(this.transcript, 'utf8');
    } catch (cause) {
      throw new StrongroomError(
        'cli.file-unreadable',
        `Cannot continue a ceremony in ${this.path}: there is none; "strongroom ceremony run" begins one`,
        { cause },
      );
    }
    return readTranscript(text, this.transcript, 'may-be-cut');
  }

  /** The words that the witness writes down when a ceremony stops, and compares when it continues. */
  words(): string {
    const last = this.records().at(-1);
    return last === undefined ? '' : spoken(digestOf(last));
  }

  /** Appends a record and syncs it to disk. If that fails, the transcript stays unchanged. */
  append(before: readonly CeremonyRecord[], record: CeremonyRecord): void {
    const whole = before.reduce(
      (bytes, ceremony) => bytes + Buffer.byteLength(lineOf(ceremony)) + 1,
      0,
    );
    this.#attempt(() => {
      const file = openSync(this.transcript, 'r+');
      try {
        // Removes the rest of an incomplete record after a full disk or a crash.
        ftruncateSync(file, whole);
        const line = Buffer.from(`${lineOf(record)}\n`);
        const written = writeSync(file, line, 0, line.length, whole);
        if (written < line.length) throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });
        fsyncSync(file);
      } finally {
        closeSync(file);
      }
    });
  }

  /** Reserves disk space, so that the result of a change can be written even if the disk fills up. */
  reserve(): void {
    this.#attempt(() => {
      writeFileSync(this.#reserve, Buffer.alloc(RESERVED_BYTES, 1), {
        mode: OWNER_ONLY,
        flush: true,
      });
    });
  }

  releaseReserve(): void {
    rmSync(this.#reserve, { force: true });
  }

  boxes(): readonly SealedBox[] {
    if (!existsSync(this.boxesFile)) return [];
    return JSON.parse(readFileSync(this.boxesFile, 'utf8')) as readonly SealedBox[];
  }

  /** Saves the sealed boxes, all or none. */
  saveBoxes(boxes: readonly SealedBox[]): void {
    this.#saveJson(this.boxesFile, boxes);
  }

  /** The consent that the current step requested. It lists shares once it is granted. */
  awaitedConsent(): ConsentEvidence | undefined {
    if (!existsSync(this.#consentFile)) return undefined;
    return JSON.parse(readFileSync(this.#consentFile, 'utf8')) as ConsentEvidence;
  }

  saveAwaitedConsent(consent: ConsentEvidence | undefined): void {
    if (consent === undefined) rmSync(this.#consentFile, { force: true });
    else this.#saveJson(this.#consentFile, consent);
  }

  /** What the step that applies a cluster file has done so far. */
  foundingProgress(): FoundingProgress {
    const file = join(this.path, FOUNDING_FILE);
    return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as FoundingProgress) : {};
  }

  addFoundingProgress(more: FoundingProgress): void {
    this.#saveJson(join(this.path, FOUNDING_FILE), { ...this.foundingProgress(), ...more });
  }

  #saveJson(file: string, value: object): void {
    this.#attempt(() => {
      const beside = `${file}.new`;
      writeFileSync(beside, `${JSON.stringify(value, undefined, 2)}\n`, {
        mode: OWNER_ONLY,
        flush: true,
      });
      renameSync(beside, file);
    });
  }

  #attempt(write: () => void): void {
    try {
      write();
    } catch (cause) {
      if (cause instanceof StrongroomError) throw cause;
      const code = cause instanceof Error && 'code' in cause ? String(cause.code) : String(cause);
      const why = code === 'ENOSPC' || code === 'EDQUOT' ? `the disk is full (${code})` : code;
      throw new StrongroomError(
        'cli.file-unwritable',
        `Cannot write in ${this.path}: ${why}; the progress so far is saved: free some space, then "strongroom ceremony resume"`,
        { cause },
      );
    }
  }
}
