import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { chaosFile, listChaosFolder, unpackChaosFile } from '../../heal/program-files.ts';
import { compile, compiler } from './compile.ts';

const source = chaosFile('environments/processes/shim/node-faults.c');
/** A release has the compiled library in this folder. */
const NATIVE = `native/${process.platform}-${process.arch}`;
const LIBRARY = 'node-faults.so';
const isPrebuilt = () => listChaosFolder(NATIVE).includes(LIBRARY);
const NS_A_MS = 1_000_000;
const WORD_BYTES = 8;

/** The fields of the file that the shim reads, in this order. */
const words = [
  'wallOffsetNs',
  'ratePpm',
  'syncErrno',
  'syncDelayUs',
  'auditErrno',
  'auditHangs',
  'calls',
  'passedNs',
] as const;
type Word = (typeof words)[number];

const ENOSPC = 28;
const EIO = 5;
/** A rate of zero would stop all timers, and a negative one would turn time back. */
const DRIFT_MIN = -0.99;
const DRIFT_MAX = 100;

/** The shim's effects on one node. All fields are zero if it has none. */
export interface ShimState {
  readonly offsetMs: number;
  readonly drift: number;
  readonly syncFails: boolean;
  readonly syncDelayMs: number;
  readonly audit: 'full' | 'hanging' | 'well';
}

/** Returns why faults of clocks, fsync and audit logs do not work on this machine, or undefined if they do. */
export function missingForShim(): string | undefined {
  if (process.platform !== 'linux') return 'faults of clocks and fsync need Linux';
  return !isPrebuilt() && compiler() === undefined
    ? 'faults of clocks, fsync and audit logs need a C compiler: apt-get install gcc libc6-dev'
    : undefined;
}

/**
 * Provides the library that is preloaded into a node. The node runs the released program without changes, so no test
 * switch can be left on by mistake.
 * @returns its path.
 * @throws Error with the compiler's output.
 */
export function buildShim(folder: string): string {
  if (isPrebuilt()) return unpackChaosFile(`${NATIVE}/${LIBRARY}`, folder);
  const flags = ['-O2', '-fPIC', '-shared'];
  return compile(source, join(folder, LIBRARY), flags, ['-ldl', '-pthread']);
}

/** Controls the shim of one node through a shared file. */
export class NodeShim {
  readonly environment: Readonly<Record<string, string>>;
  readonly #file: string;
  #behindMs = 0;

  private constructor(file: string, environment: Readonly<Record<string, string>>) {
    this.#file = file;
    this.environment = environment;
  }

  /** @param dataDir without symbolic links, because the shim compares it with the paths of open files. */
  static async create(library: string, file: string, dataDir: string): Promise<NodeShim> {
    await writeFile(file, Buffer.alloc(words.length * WORD_BYTES), { mode: 0o600 });
    return new NodeShim(file, {
      LD_PRELOAD: library,
      STRONGROOM_CHAOS_CONTROL: file,
      STRONGROOM_CHAOS_FILES: `${dataDir}/`,
    });
  }

  /**
   * Resolves when the change is in effect, whether the node is running or not.
   * @throws RangeError for an invalid drift or time.
   */
  async set(state: ShimState): Promise<void> {
    if (!(state.drift >= DRIFT_MIN && state.drift <= DRIFT_MAX))
      throw new RangeError(`A clock cannot drift by ${state.drift}`);
    await this.#write({
      wallOffsetNs: (state.offsetMs - this.#behindMs) * NS_A_MS,
      ratePpm: state.drift * 1e6,
      syncErrno: state.syncFails ? EIO : 0,
      syncDelayUs: state.syncDelayMs * 1_000,
      auditErrno: state.audit === 'full' ? ENOSPC : 0,
      auditHangs: state.audit === 'hanging' ? 1 : 0,
    });
  }

  /** Sets the wall clock back for good. Call it before the node's first start. */
  setBehind(ms: number): Promise<void> {
    this.#behindMs = ms;
    return this.#write({ wallOffsetNs: -ms * NS_A_MS });
  }

  /** Sets how much time has passed for the node in addition to the real time. */
  setPassed(ms: number): Promise<void> {
    return this.#write({ passedNs: ms * NS_A_MS });
  }

  /** Number of calls that the shim has delayed or made fail. */
  async calls(): Promise<number> {
    await using file = await open(this.#file, 'r');
    const { buffer } = await file.read(
      Buffer.alloc(WORD_BYTES),
      0,
      WORD_BYTES,
      words.indexOf('calls') * WORD_BYTES,
    );
    return Number(buffer.readBigInt64LE());
  }

  async #write(values: Readonly<Partial<Record<Word, number>>>): Promise<void> {
    const all = Object.entries(values).map(([word, value]) => {
      const bytes = Buffer.alloc(WORD_BYTES);
      bytes.writeBigInt64LE(BigInt(Math.round(value)));
      return { at: words.indexOf(word as Word) * WORD_BYTES, bytes };
    });
    await using file = await open(this.#file, 'r+');
    for (const { at, bytes } of all) await file.write(bytes, 0, WORD_BYTES, at);
  }
}
