import { StrongroomError } from '../../../lib/index.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';

/** The progress of a move from another vault. */
export interface ImportState {
  /** `importing` also after a run that was interrupted. */
  readonly phase: 'none' | 'importing' | 'imported' | 'cutting-over' | 'cut-over';
  /** The old vault's cluster id. */
  readonly source: string;
  /** The Raft index of the newest snapshot that a run has begun with. */
  readonly index: number;
  /** The number of the latest run, which marks the items that it has seen. */
  readonly run: number;
  /** How many things the last finished run has left out that clients would miss, and the first of them. */
  readonly faults?: number;
  readonly missing?: readonly string[];
  /** The vaults whose move has ended. Their snapshots would bring back what was revoked here since. */
  readonly ended: readonly string[];
}

const AREA = systemArea(ROOT_NAMESPACE, systemKind.single);
const PATH = ['import'];
const NONE: ImportState = { phase: 'none', source: '', index: 0, run: 0, ended: [] };

export function readState(storage: StorageView): ImportState {
  const bytes = storage.get(AREA, PATH);
  return bytes === undefined ? NONE : decodeRecord<ImportState>(bytes);
}

export function writeState(storage: StorageTransaction, state: ImportState): void {
  storage.put(AREA, PATH, encodeRecord(state));
}

/** The state in which a run with this snapshot begins. @throws StrongroomError `import.refused` */
export function begun(
  state: ImportState,
  { source, index }: Pick<ImportState, 'source' | 'index'>,
): ImportState {
  if (state.ended.includes(source))
    throw refused(
      'the cut-over from this vault was made, so its snapshot would undo what has happened here since',
    );
  if (state.phase !== 'none' && state.phase !== 'cut-over') {
    if (source !== state.source)
      throw refused('the move from another vault has not ended yet. Make its cut-over first');
    if (index < state.index)
      throw refused(`it is older (index ${index}) than one that was imported (${state.index})`);
  }
  return { ...state, phase: 'importing', source, index, run: state.run + 1 };
}

/** Reads the state, so that a newer run conflicts with this one. @throws StrongroomError `import.refused` */
export function requireRun(storage: StorageView, run: number): ImportState {
  const state = readState(storage);
  if (state.run === run && (state.phase === 'importing' || state.phase === 'imported'))
    return state;
  throw refused('another import, or the cut-over, has begun meanwhile');
}

function refused(why: string): StrongroomError {
  return new StrongroomError('import.refused', `Cannot import the snapshot: ${why}`);
}
