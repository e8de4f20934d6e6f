import { join } from 'node:path';
import { pemBlocks, type ReadRequest, readRequest } from '../../../formats/x509/index.ts';
import { invariant, StrongroomError, savedText } from '../../../lib/index.ts';
import type { OfflineAuthority } from '../offline-ca/authority.ts';
import { withAuthority } from '../offline-ca/environment.ts';
import { readStepFile } from '../step-file.ts';
import {
  type Draft,
  describeDraft,
  evidenceFrom,
  grouped,
  isDrafting,
  pendingDraft,
  sha256Hex,
} from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

export const draftRoot: Action<'draft-root'> = (work) =>
  showDraft(work, (authority) => authority.draftRoot(work.step.terms));

export const draftIntermediate: Action<'draft-intermediate'> = async (work) => {
  const request = await readStepFile(work, "the intermediate CA's signing request", requestIn);
  if (request === undefined) {
    throw new StrongroomError(
      'ceremony.stopped',
      `Step "${work.step.id}" needs a signing request: name its file`,
    );
  }
  return showDraft(work, (authority) => authority.draftIntermediate(request, work.step.terms));
};

export const draftCrl: Action<'draft-crl'> = async (work) => {
  const { step, records, rehearsal } = work;
  const isNewRoot = evidenceFrom(records, 'draft-root').some(({ key }) => key === step.key);
  const draft = await showDraft(work, (authority) => authority.draftCrl(step.terms, { isNewRoot }));
  // The root of a rehearsal has issued none of the serials.
  return rehearsal ? { ...draft, remarks: [] } : draft;
};

/** Signs the draft in the transcript, which people have approved. It does not read the request again. */
export const signDraft: Action<'sign-draft'> = (work) => {
  const { steps } = work.script;
  const step = steps
    .slice(0, steps.indexOf(work.step))
    .findLast(({ action }) => isDrafting(action));
  const draft = pendingDraft(work.records);
  invariant(step !== undefined && draft !== undefined, 'A script drafts before it signs');
  return withAuthority({ ...work, step }, async (authority) => {
    const { file, signed } = await authority.sign(draft);
    work.table.report([
      ['Signed, and written to', join(authority.folder.path, file)],
      ['SHA-256 fingerprint', grouped(sha256Hex(signed))],
    ]);
    return { file, signed: Buffer.from(signed).toString('base64') };
  });
};

async function showDraft(
  work: Work,
  prepare: (authority: OfflineAuthority) => Promise<Draft>,
): Promise<Draft> {
  try {
    const draft = await withAuthority(work, prepare);
    work.table.report(describeDraft(draft));
    return draft;
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw new StrongroomError(
      'ceremony.stopped',
      `Cannot prepare the draft, because its input is malformed: ${cause.message}`,
      { cause },
    );
  }
}

/** Reads one request in PEM or DER, and checks its signature. */
function requestIn(bytes: Buffer): ReadRequest {
  const blocks = pemBlocks(savedText(bytes) ?? '');
  if (blocks.length === 0) return readRequest(bytes);
  const [request, ...others] = blocks.filter(({ label }) => label.endsWith('CERTIFICATE REQUEST'));
  if (request !== undefined && others.length === 0) return readRequest(request.der);
  throw new StrongroomError(
    'ceremony.stopped',
    'The file must contain exactly one CERTIFICATE REQUEST',
  );
}
