import { hex, type Timer } from '../../../lib/index.ts';
import {
  defineOperation,
  message,
  type Operation,
  type ProcedureContext,
  pluginError,
  revision,
} from '../../../vault/index.ts';
import { consentField, type ExportConsent, requireConsent } from './consents.ts';
import type { ExportDeps } from './export-deps.ts';
import { type Asking, identifyScope, pathField, scopeOf } from './export-scope.ts';
import { beginMove } from './move-operations.ts';
import { outgoingPages } from './outgoing-pages.ts';
import { interrupted, PAGE_FORMAT, type PageContent, sealPage } from './transfer-page.ts';

/** Each transfer keeps an old state of the store alive, so they are few, and end when nobody continues them. */
const TRANSFERS_MAX = 4;
const IDLE_MS = 120_000;
const REMARKS_MAX = 2_000;

const remark = message('ExportRemark', {
  path: { type: 'string', sensitive: true, about: 'The namespace or mount' },
  why: { type: 'string', about: 'What does not arrive as it was, and why' },
  count: { type: 'uint64', about: 'The number of such records' },
});
const transferField = { type: 'string', max: 64, about: 'The id of the transfer' } as const;

interface SentPage {
  readonly page: Uint8Array;
  readonly records: number;
  readonly isLast: boolean;
}

interface Transfer {
  readonly id: string;
  readonly secret: string;
  readonly pages: AsyncGenerator<PageContent>;
  readonly remarks: Map<string, { readonly path: string; readonly why: string; count: number }>;
  asking: Asking;
  /** The latest page, for a retry. */
  latest?: { readonly number: number; readonly sent: Promise<SentPage> };
  idle?: Timer;
  /** Whether it has ended or failed, so that another may take its place. */
  isDone?: boolean;
}

/**
 * The transfers that this leader is sending, by the id of their consent. They live in memory, so after a change of the
 * leader a transfer begins again.
 */
export class Senders {
  readonly #deps: ExportDeps;
  readonly #transfers = new Map<string, Transfer>();

  constructor(deps: ExportDeps) {
    this.#deps = deps;
  }

  /** Ends all transfers. */
  forget(): void {
    for (const consent of this.#transfers.keys()) this.#end(consent);
  }

  operations(): readonly Operation[] {
    const face = { capability: 'update', needsSudo: () => true, repeat: 'always' } as const;
    return [
      defineOperation({
        ...face,
        name: 'export.send',
        summary: 'Begins a transfer to another cluster; a namespace that moves becomes read-only',
        pathTemplate: 'sys/export/send',
        request: { path: pathField, consent: consentField },
        response: { revision, transfer: transferField },
        run: { kind: 'procedure', handle: (c, { path, consent }) => this.#begin(c, path, consent) },
      }),
      defineOperation({
        ...face,
        name: 'export.page',
        summary: 'Returns the next page of a transfer, sealed for the other cluster',
        pathTemplate: 'sys/export/page',
        request: {
          consent: consentField,
          transfer: transferField,
          number: { type: 'uint32', about: 'The number of the page, from 0' },
        },
        response: {
          revision,
          page: { type: 'bytes', sensitive: true, about: 'The page, an age file' },
          records: { type: 'uint32', about: 'The number of its records' },
          isLast: { type: 'bool', about: 'Whether it is the last page' },
          remarks: { type: { list: { message: remark } }, about: 'With the last page' },
        },
        run: {
          kind: 'procedure',
          handle: async (c, { consent: id, transfer: wanted, number }) => {
            const consent = await this.#consent(c, id);
            const transfer = this.#transfers.get(id);
            if (transfer?.id !== wanted) throw interrupted();
            transfer.asking = c;
            const sent = await this.#page(consent, transfer, number);
            return { ...sent, remarks: sent.isLast ? [...transfer.remarks.values()] : [] };
          },
        },
      }),
    ];
  }

  async #consent(c: ProcedureContext, id: string): Promise<ExportConsent> {
    const { caller } = c;
    const isTransfer = ({ to }: ExportConsent) => to === 'cluster';
    return (
      await c.transact((storage) => requireConsent(this.#deps, { storage, caller }, id, isTransfer))
    ).result;
  }

  async #begin(c: ProcedureContext, path: string, id: string) {
    const consent = await this.#consent(c, id);
    const { caller, namespace, wrapMs, secrets } = c;
    const { result: scope } = await c.transact((storage) => {
      const found = scopeOf(this.#deps.core, { storage, caller, namespace, wrapMs, secrets }, path);
      const asked = identifyScope(found);
      requireConsent(
        this.#deps,
        { storage, caller },
        id,
        (given) =>
          given.namespace === asked.namespace &&
          given.mountId === asked.mountId &&
          given.folder === asked.folder,
      );
      return found;
    });
    this.#end(id);
    this.#makeRoom();
    const move =
      consent.newAddress === '' ? undefined : await beginMove(this.#deps, c, scope, consent);
    const remarks: Transfer['remarks'] = new Map();
    const report = (where: string, why: string) => {
      const at = remarks.size < REMARKS_MAX ? where.replace(/^\//, '') : '(further namespaces)';
      const known = remarks.get(`${at} ${why}`) ?? { path: at, why, count: 0 };
      known.count++;
      remarks.set(`${at} ${why}`, known);
    };
    const transfer: Transfer = {
      id: hex(c.random.bytes(16)),
      secret: hex(c.random.bytes(32)),
      pages: outgoingPages(this.#deps, { scope, move, report, asking: () => transfer.asking }),
      remarks,
      asking: c,
    };
    this.#transfers.set(id, transfer);
    this.#touch(id, transfer);
    return { transfer: transfer.id };
  }

  #makeRoom(): void {
    if (this.#transfers.size < TRANSFERS_MAX) return;
    for (const [id, { isDone }] of this.#transfers) if (isDone === true) return this.#end(id);
    throw pluginError(
      'export.refused',
      `Cannot begin the transfer: ${TRANSFERS_MAX} others are running; retry when one has ended`,
    );
  }

  #page(consent: ExportConsent, transfer: Transfer, number: number): Promise<SentPage> {
    const { latest, pages, secret } = transfer;
    if (latest?.number === number) return latest.sent;
    if (number !== (latest?.number ?? -1) + 1) throw interrupted();
    this.#touch(consent.id, transfer);
    const read = async (): Promise<SentPage> => {
      const next = await pages.next();
      if (next.done === true) throw interrupted();
      const content = next.value;
      const isLast = content.kind === 'end';
      if (isLast) await pages.return(undefined);
      return {
        page: await sealPage(
          { ...content, format: PAGE_FORMAT, secret, number },
          consent.recipient,
        ),
        records: content.kind === 'records' ? content.records.length : 0,
        isLast,
      };
    };
    const sent = read();
    transfer.latest = { number, sent };
    sent.then(
      ({ isLast }) => (transfer.isDone = isLast),
      () => (transfer.isDone = true),
    );
    return sent;
  }

  #touch(consent: string, transfer: Transfer): void {
    transfer.idle?.cancel();
    transfer.idle = this.#deps.core.clock.after(IDLE_MS, () => this.#end(consent));
  }

  #end(consent: string): void {
    const transfer = this.#transfers.get(consent);
    this.#transfers.delete(consent);
    transfer?.idle?.cancel();
    transfer?.pages.return(undefined).catch(() => undefined);
  }
}
