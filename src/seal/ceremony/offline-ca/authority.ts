import type { PrivateKey } from '../../../formats/key-pairs/index.ts';
import {
  algorithmOf,
  crlEntry,
  distinguishedName,
  keyIdOf,
  type ReadCertificate,
  type ReadRequest,
  readCrl,
  readCrlDetails,
  signCertificate,
  signCrl,
  signed,
  signRootCertificate,
} from '../../../formats/x509/index.ts';
import { DAY_MS, hex, type Random, StrongroomError } from '../../../lib/index.ts';
import { bytesToSign, type Draft, type DraftTerms, timeText } from '../transcript/index.ts';
import { AuthorityFolder } from './authority-folder.ts';
import { intermediateProfile } from './intermediate-profile.ts';

/** Validity begins this much earlier, because the clock of an offline machine is set by hand. */
const BACKDATE_MS = 300_000;
const SERIAL_BYTES = 16;
const SIGNATURE = { bits: 0, isPss: false } as const;

interface AuthorityDeps {
  readonly name: string;
  readonly key: PrivateKey;
  readonly path: string;
  readonly nowMs: number;
  readonly random: Random;
}

/** A root CA without a cluster. Drafting never uses the private key; only `sign` does. */
export class OfflineAuthority {
  readonly folder: AuthorityFolder;
  readonly #deps: AuthorityDeps;

  constructor(deps: AuthorityDeps) {
    this.#deps = deps;
    this.folder = new AuthorityFolder(deps.path, deps.key.publicKey);
  }

  async draftRoot({
    subject,
    days,
    pathLength = 1,
  }: Pick<DraftTerms, 'subject' | 'days' | 'pathLength'>): Promise<Draft> {
    const signer = this.#blankSigner(distinguishedName(subject));
    return this.#draft(
      'root',
      await signRootCertificate(this.#serialAndValidity(days), signer, pathLength),
      [],
    );
  }

  async draftIntermediate(request: ReadRequest, terms: DraftTerms): Promise<Draft> {
    const root = this.#validRoot();
    const { extensions, remarks } = intermediateProfile(request, root, terms);
    const { subject, publicKey } = request;
    const content = { ...this.#serialAndValidity(terms.days), subject, publicKey, extensions };
    if (content.notAfterMs > root.notAfterMs) {
      throw stopped(
        `the certificate would outlive the root, which expires ${timeText(root.notAfterMs)}; lower "days"`,
      );
    }
    return this.#draft(
      'intermediate',
      await signCertificate(content, this.#blankSigner(root.subject)),
      remarks,
    );
  }

  /** Drafts the next CRL. It has every entry of the previous one, with its original date and reason. */
  async draftCrl(
    { days, revoke }: Pick<DraftTerms, 'days' | 'revoke'>,
    { isNewRoot }: { readonly isNewRoot: boolean },
  ): Promise<Draft> {
    const root = this.#validRoot();
    const previous = this.folder.latestCrl();
    if (previous === undefined && !isNewRoot) {
      throw stopped(
        `${this.folder.path} has no CRL, so earlier revocations would be lost; restore the folder from its latest copy`,
      );
    }
    const thisUpdateMs = this.#deps.nowMs - BACKDATE_MS;
    if (previous !== undefined && thisUpdateMs < readCrl(previous).thisUpdateMs) {
      throw stopped('the clock of this machine is behind the previous CRL');
    }
    const before = previous === undefined ? { number: 0, entries: [] } : readCrlDetails(previous);
    const bySerial = new Map(before.entries.map(({ serial, whole }) => [serial, whole]));
    const remarks: string[] = [];
    for (const { serial, reason } of revoke) {
      if (bySerial.has(serial)) continue;
      bySerial.set(serial, crlEntry(serial, { revokedAtMs: thisUpdateMs, reason }));
      if (!this.folder.hasIssued(serial))
        remarks.push(`the root's folder has no certificate with serial ${serial}`);
    }
    const entries = [...bySerial.values()];
    const { head, tail } = await signCrl(
      {
        number: before.number + 1,
        thisUpdateMs,
        nextUpdateMs: this.#deps.nowMs + days * DAY_MS,
        entries,
      },
      { ...this.#blankSigner(root.subject), keyId: keyIdOf(root.publicKey) },
    );
    return this.#draft('crl', Buffer.concat([head, ...entries, tail]), remarks);
  }

  sign(draft: Draft): ReturnType<AuthorityFolder['signOnce']> {
    const { key } = this.#deps;
    return this.folder.signOnce(draft, () =>
      signed(bytesToSign(draft), key, algorithmOf(key.type, SIGNATURE)),
    );
  }

  #validRoot(): ReadCertificate {
    const root = this.folder.root();
    const { nowMs } = this.#deps;
    if (root.notBeforeMs <= nowMs && nowMs < root.notAfterMs) return root;
    throw stopped(
      `the root is valid from ${timeText(root.notBeforeMs)} to ${timeText(root.notAfterMs)}, and this machine shows ${timeText(nowMs)}`,
    );
  }

  #serialAndValidity(days: number) {
    const { nowMs, random } = this.#deps;
    return {
      serial: `01${hex(random.bytes(SERIAL_BYTES))}`,
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: nowMs + days * DAY_MS,
    };
  }

  #blankSigner(name: Uint8Array) {
    const key: PrivateKey = { ...this.#deps.key, sign: async () => Buffer.alloc(0) };
    return { name, key, signature: SIGNATURE };
  }

  #draft(what: Draft['what'], unsigned: Buffer, remarks: readonly string[]): Draft {
    const { name, key } = this.#deps;
    const publicKey = Buffer.from(key.publicKey).toString('base64');
    return { what, key: name, publicKey, unsigned: unsigned.toString('base64'), remarks };
  }
}

const stopped = (why: string): StrongroomError =>
  new StrongroomError('ceremony.stopped', `Cannot prepare the draft: ${why}`);
