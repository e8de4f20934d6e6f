import type { ClassicLevel } from 'classic-level';
import { Level } from 'level';

/** On Node, `Level` is the class of `classic-level`. Its own types lack what browsers can't do, such as compaction. */
export const LevelDb = Level as unknown as typeof ClassicLevel;
export type LevelDb<Key, Value> = ClassicLevel<Key, Value>;
