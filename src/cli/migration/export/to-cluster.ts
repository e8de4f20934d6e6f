import type { ResponseOf } from '../../../lib/wire/index.ts';
import type { Calls } from './exported-namespace.ts';

/** A transfer between two clusters. This program only carries sealed pages. */
export interface Transfer {
  readonly from: Calls;
  readonly to: Calls;
  /** What is sent, below the caller's namespace. */
  readonly path: string;
  /** Where it arrives, from the root of the other cluster. */
  readonly at: string;
}

export interface Carried {
  readonly records: number;
  readonly remarks: ResponseOf<'export.page'>['remarks'];
}

/** Carries all pages. Nothing is visible in the other cluster before the last one. */
export async function carryPages(
  { from, to, path, at }: Transfer,
  consent: string,
  onProgress: (records: number) => void,
): Promise<Carried> {
  const { transfer } = await from.call('export.send', { path, consent });
  let records = 0;
  for (let number = 0; ; number++) {
    const { page, isLast, remarks, ...sent } = await from.call('export.page', {
      consent,
      transfer,
      number,
    });
    await to.call('export.receive', { at, page });
    records += sent.records;
    onProgress(records);
    if (isLast) return { records, remarks };
  }
}

/** Erases a moving namespace, if the other cluster serves all of it. @returns whether the namespace has moved. */
export async function finishMove({ from, to, path, at }: Transfer): Promise<boolean> {
  const { state, move } = await from.call('export.getMove', { path });
  if (state !== 'moving') return state === 'moved';
  const { receipt, ...arrival } = await to.call('export.getArrival', { at });
  if (arrival.state !== 'arrived' || arrival.move !== move) return false;
  await from.call('export.finishMove', { path, receipt });
  return true;
}
