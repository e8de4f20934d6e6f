import { crlEntry } from '../../../../formats/x509/index.ts';
import { MountRecords, type MountRef, type StorageTransaction } from '../../../../vault/index.ts';
import { allIssuers, requireSigning, type SigningIssuer } from '../issuers.ts';
import { someNames, type WriteIn } from '../mount-records.ts';
import { kinds, type RevocationRecord } from '../records.ts';
import { revocationOf } from '../revocations.ts';
import { type CrlConfig, crlConfig } from './crl-config.ts';
import { entriesOf } from './crl-files.ts';
import {
  append,
  type CrlState,
  deleteNewRevocation,
  deleteSeries,
  readCrlState,
  readPart,
  type SignedList,
  TIDIED,
  writeCrlState,
} from './crl-state.ts';
import { entriesIn, serialOfEntry, signList } from './signed-list.ts';

/** The parts of a background job's context that building a revocation list needs. */
export interface CrlContext {
  readonly mount: MountRef;
  readonly nowMs: number;
  readonly transact: <T>(run: (storage: StorageTransaction) => T | Promise<T>) => Promise<T>;
}

/** The most revocations that one transaction adds to a revocation list. */
const REVOCATIONS_AT_ONCE = 200;

/**
 * Updates an issuer's revocation list in steps that each leave it consistent. Concurrent calls are safe and share the
 * work, because all progress is stored.
 *
 * @param forced makes a new list of this kind even if nothing has changed. Without delta lists, the complete one is
 * only updated as usual.
 * @returns when the next list is due; undefined if no issuer can sign it.
 */
export async function buildCrl(
  c: CrlContext,
  crlId: string,
  forced?: ListKind,
): Promise<number | undefined> {
  while (await copyPart(c, crlId));
  // Each round continues after the last entry, because starting over would read all deleted entries that are still on
  // disk. Revocations that are added before it in the meantime request a list of their own.
  for (let after: string | undefined; ; ) {
    after = await appendNewRevocations(c, crlId, after);
    if (after === undefined) break;
  }
  for (let wish = forced; ; ) {
    const plan = await c.transact((storage) => planOf({ storage, mount: c.mount }, crlId));
    if (plan === undefined) return undefined;
    const wanted = wantedList(plan, c.nowMs, wish);
    if (wanted === undefined) return dueAt(plan.state, plan.config, c.nowMs);
    if (await publish(c, crlId, plan, wanted)) wish = undefined;
  }
}

interface Plan {
  readonly issuer: SigningIssuer;
  readonly config: CrlConfig;
  readonly state: CrlState;
}

async function planOf(at: WriteIn, crlId: string): Promise<Plan | undefined> {
  const issuer = (await allIssuers(at)).find(
    ({ record }) =>
      record.crlId === crlId && record.keyId !== undefined && record.usages.includes('crl-signing'),
  );
  const config = crlConfig.current(at);
  if (issuer === undefined) return undefined;
  const signing = requireSigning(at, issuer.id, 'crl-signing');
  return { issuer: signing, config, state: readCrlState(at, crlId) };
}

export type ListKind = 'complete' | 'delta';

function wantedList(
  { config, state }: Plan,
  nowMs: number,
  forced: ListKind | undefined,
): ListKind | undefined {
  const { complete, delta, series } = state;
  const isOld = complete !== undefined && renewalOf(complete, config) <= nowMs;
  const isOther = complete?.series !== series.number;
  const hasNewEntries = complete !== undefined && complete.to !== series.bytes && !config.disable;
  if (forced === 'complete' || isOld || isOther || (hasNewEntries && !config.autoRebuild))
    return 'complete';
  if (!config.enableDelta || !config.autoRebuild) return undefined;
  const isLate = delta === undefined || delta.thisUpdateMs + config.deltaRebuildIntervalMs <= nowMs;
  return isLate || forced === 'delta' ? 'delta' : undefined;
}

/** Returns when a revocation list has to be rebuilt, so that clients never have an expired one. */
function renewalOf({ thisUpdateMs, nextUpdateMs }: SignedList, config: CrlConfig): number {
  const lifeMs = nextUpdateMs - thisUpdateMs;
  return nextUpdateMs - Math.min(config.autoRebuildGracePeriodMs, lifeMs / 2);
}

function dueAt({ complete, delta }: CrlState, config: CrlConfig, nowMs: number): number {
  const completeMs = complete === undefined ? nowMs : renewalOf(complete, config);
  return delta === undefined || !config.enableDelta
    ? completeMs
    : Math.min(completeMs, delta.thisUpdateMs + config.deltaRebuildIntervalMs);
}

/** Stores a signed revocation list as the current one. @returns false if another list was published in the meantime. */
async function publish(
  c: CrlContext,
  crlId: string,
  { issuer, config, state }: Plan,
  kind: ListKind,
): Promise<boolean> {
  const { series, lastNumber, complete } = state;
  const isDelta = kind === 'delta' && complete !== undefined;
  const range = {
    series: series.number,
    from: isDelta ? complete.to : 0,
    to: config.disable ? 0 : series.bytes,
  };
  const entries = await c.transact((storage) =>
    entriesOf({ storage, mount: c.mount }, crlId, range),
  );
  const about = {
    number: lastNumber + 1,
    thisUpdateMs: c.nowMs,
    nextUpdateMs: c.nowMs + config.expiryMs,
  };
  const signed = await signList(issuer, {
    ...about,
    ...(isDelta ? { baseNumber: complete.number } : {}),
    entries,
  });
  const list: SignedList = {
    ...about,
    ...range,
    head: signed.head.toString('base64'),
    tail: signed.tail.toString('base64'),
  };
  return await c.transact((storage) => {
    const at = { storage, mount: c.mount };
    const now = readCrlState(at, crlId);
    if (now.lastNumber !== lastNumber || now.series.number !== series.number) return false;
    const { delta: _, ...others } = now;
    const next = isDelta ? { ...now, delta: list } : { ...others, complete: list };
    writeCrlState(at, crlId, { ...next, lastNumber: about.number });
    if (complete !== undefined && complete.series !== series.number)
      deleteSeries(at, crlId, complete.series);
    return true;
  });
}

/** Appends new revocations to the list. @returns the last one if there may be more. */
async function appendNewRevocations(
  c: CrlContext,
  crlId: string,
  after: string | undefined,
): Promise<string | undefined> {
  // The pending revocations are listed in a separate transaction, so that concurrent revocations don't conflict with
  // the write.
  const names = await c.transact((storage) =>
    someNames({ storage, mount: c.mount }, 'crlNews', [crlId], REVOCATIONS_AT_ONCE, after),
  );
  if (names.length === 0) return undefined;
  const isTidied = names.includes(TIDIED);
  await c.transact((storage) => {
    const at = { storage, mount: c.mount };
    const state = readCrlState(at, crlId);
    const entries = names.flatMap((serial) => {
      const events = serial === TIDIED ? undefined : news.read(at, crlId, serial);
      return events === undefined ? [] : [crlEntry(serial, events)];
    });
    const series = append(at, crlId, state.series, entries);
    const next = { number: series.number + 1, parts: 0, bytes: 0, copiedParts: 0 };
    writeCrlState(at, crlId, { ...state, series, ...(isTidied ? { next } : {}) });
    for (const name of names) deleteNewRevocation(at, crlId, name);
  });
  if (isTidied) while (await copyPart(c, crlId));
  return names.length === REVOCATIONS_AT_ONCE ? names.at(-1) : undefined;
}

const news = new MountRecords<Pick<RevocationRecord, 'revokedAtMs' | 'reason'>>(kinds.crlNews);

/**
 * Copies one part of a revocation list's entries into the next series, without those that were tidied up.
 * @returns whether there is more to copy.
 */
async function copyPart(c: CrlContext, crlId: string): Promise<boolean> {
  return await c.transact((storage) => {
    const at = { storage, mount: c.mount };
    const state = readCrlState(at, crlId);
    const { next, series, ...others } = state;
    if (next === undefined) return false;
    const { copiedParts, ...copied } = next;
    const entries = entriesIn(readPart(at, crlId, series.number, copiedParts)).filter(
      (entry) => revocationOf(at, serialOfEntry(entry)) !== undefined,
    );
    const grown = append(at, crlId, copied, entries);
    // The last part may still grow, so copying it and switching to the new series happen in one transaction.
    const isWhole = copiedParts + 1 >= series.parts;
    writeCrlState(
      at,
      crlId,
      isWhole
        ? { ...others, series: grown }
        : { ...state, next: { ...grown, copiedParts: copiedParts + 1 } },
    );
    return !isWhole;
  });
}
