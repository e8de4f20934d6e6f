import { decodeCheckedData, type MetaRecord } from '../codec/records.ts';
import { expiryKey, keySpaces } from '../disk/key-spaces.ts';
import { keyText, Layer } from '../disk/layer.ts';
import { LevelDisk } from '../disk/level-disk.ts';
import { StateDirectory } from '../disk/state-directory.ts';
import { checksumOf, HistorySum, RecordSums } from '../record-sums.ts';
import type { Draft } from './draft.ts';

const LAYER_BYTES = 4 * 1024 * 1024;

/** Stores a draft as a new state, with its own sums and expiry index. @returns the sum of its history */
export async function writeDraft(
  draft: Draft,
  directory: string,
  position: Omit<MetaRecord, 'batch' | 'records'>,
): Promise<number> {
  const { disk } = await LevelDisk.open((await StateDirectory.open(directory)).live);
  const sums = new RecordSums();
  const history = new HistorySum();
  let records = 0;
  let layer = new Layer();
  const flush = async (): Promise<void> => {
    await disk.write(layer, {
      ...position,
      records,
      sums: { records: sums.values, history: history.value },
    });
    layer = new Layer();
  };
  const addData = (name: Buffer, bytes: Buffer): void => {
    records++;
    sums.add(name, checksumOf(bytes));
    const { expiresAtMs } = decodeCheckedData(bytes);
    if (expiresAtMs !== undefined)
      layer.put(keyText(expiryKey(expiresAtMs, name)), 0, new Uint8Array());
  };
  try {
    for (const space of [keySpaces.data, keySpaces.history, keySpaces.tombstone]) {
      for await (const { key, bytes } of draft.records(space)) {
        if (bytes === undefined) continue;
        layer.put(keyText(key), 0, bytes);
        if (space === keySpaces.data) addData(key.subarray(1), bytes);
        else history.set(keyText(key), bytes);
        if (layer.bytes >= LAYER_BYTES) await flush();
      }
    }
    await flush();
    return history.value;
  } finally {
    await disk.close();
  }
}
