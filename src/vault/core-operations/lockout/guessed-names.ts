import { createHash } from 'node:crypto';
import { mountedKind } from '../../records/lease-record.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import type { LockoutRule } from './lockout-rule.ts';

/** A login name whose password may be guessed, whether the name exists or not. */
export interface Guessed {
  readonly mount: MountRef;
  /** The login name, normalised by `foldedLogin`. */
  readonly name: string;
}

/** The stored failures of one name. */
export interface GuessedName {
  readonly name: string;
  /** Number of wrong passwords in a row. */
  readonly failed: number;
  readonly isLocked: boolean;
  /** When the lock ends, or when the failures are forgotten. */
  readonly untilMs: number;
}

/**
 * The rows of failed logins per auth method. Rows are limited in number and size, so that made-up names can't fill the
 * disk. A full row drops the name that would be forgotten first, and locked names last.
 */
export const ROWS = 1024;
export const NAMES_A_ROW = 16;

/** Returns one spelling for names that may be the same person's. Case, spaces, width and composition don't matter. */
export function foldedLogin(name: string): string {
  const plain = name.normalize('NFKC').replace(/\p{Cf}/gu, '');
  return plain.toLowerCase().replace(/\s+/gu, ' ').trim();
}

export function findGuessed(
  storage: StorageView,
  who: Guessed,
  nowMs: number,
): GuessedName | undefined {
  return rowOf(storage, who, nowMs).find(({ name }) => name === who.name);
}

/** Counts a wrong password, and the `before` failures that aren't stored yet. Returns the new record. */
export function countWrong(
  storage: StorageTransaction,
  who: Guessed,
  { rule, nowMs, before }: { rule: LockoutRule; nowMs: number; before: number },
): GuessedName {
  const failed = Math.max(findGuessed(storage, who, nowMs)?.failed ?? 0, before) + 1;
  const isLocked = failed >= rule.failuresMax;
  const untilMs = nowMs + (isLocked ? rule.lockedMs : rule.forgottenMs);
  const entry = { name: who.name, failed, isLocked, untilMs };
  putRow(storage, who.mount, rowPath(who), [...othersOf(storage, who, nowMs), entry]);
  return entry;
}

export function forgetGuessed(storage: StorageTransaction, who: Guessed, nowMs: number): void {
  if (findGuessed(storage, who, nowMs) === undefined) return;
  putRow(storage, who.mount, rowPath(who), othersOf(storage, who, nowMs));
}

/** Removes expired names from a row. */
export function tidyRow(
  storage: StorageTransaction,
  mount: MountRef,
  path: readonly string[],
  nowMs: number,
): void {
  const row = storage.get(mount.area(mountedKind.guessedNames), path);
  if (row !== undefined) putRow(storage, mount, path, aliveIn(row, nowMs));
}

/** Returns the names that are locked at an auth method. */
export async function lockedAt(
  storage: StorageView,
  mount: MountRef,
  nowMs: number,
): Promise<readonly GuessedName[]> {
  const locked: GuessedName[] = [];
  for await (const { value } of storage.walk(mount.area(mountedKind.guessedNames), []))
    locked.push(...aliveIn(value, nowMs).filter(({ isLocked }) => isLocked));
  return locked;
}

function othersOf(storage: StorageView, who: Guessed, nowMs: number): readonly GuessedName[] {
  return rowOf(storage, who, nowMs).filter(({ name }) => name !== who.name);
}

function rowOf(storage: StorageView, who: Guessed, nowMs: number): readonly GuessedName[] {
  const row = storage.get(who.mount.area(mountedKind.guessedNames), rowPath(who));
  return row === undefined ? [] : aliveIn(row, nowMs);
}

function aliveIn(row: Uint8Array, nowMs: number): readonly GuessedName[] {
  return decodeRecord<readonly GuessedName[]>(row).filter(({ untilMs }) => nowMs < untilMs);
}

function putRow(
  storage: StorageTransaction,
  mount: MountRef,
  path: readonly string[],
  names: readonly GuessedName[],
): void {
  const area = mount.area(mountedKind.guessedNames);
  if (names.length === 0) return storage.delete(area, path);
  const stored = [...names].sort(longestFirst).slice(0, NAMES_A_ROW);
  const expiresAtMs = Math.max(...stored.map(({ untilMs }) => untilMs));
  storage.put(area, path, encodeRecord(stored), { expiresAtMs });
}

function longestFirst(a: GuessedName, b: GuessedName): number {
  return Number(b.isLocked) - Number(a.isLocked) || b.untilMs - a.untilMs;
}

/** The row of a name. It depends on the mount's secret id, so nobody can find names that share a row. */
function rowPath({ mount, name }: Guessed): readonly string[] {
  const hash = createHash('sha256').update(mount.uuid).update(name).digest();
  return [String(hash.readUInt32BE() % ROWS)];
}
