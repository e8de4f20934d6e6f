/** The steps from a new order to its certificate (RFC 8555 7.4). Each is short, and can be repeated. */
import { createPublicKey } from 'node:crypto';
import { newKeyPair, softwareKey } from '../../../formats/key-pairs/index.ts';
import {
  certificatePem,
  distinguishedName,
  extensionIds,
  extensions,
  noAltNames,
  pemBlocks,
  type ReadCertificate,
  readAltNames,
  readCertificate,
  readPublicKey,
  signRequest,
  toPem,
} from '../../../formats/x509/index.ts';
import { StrongroomError } from '../../../lib/index.ts';
import { isRefusal, serverUnreachable } from '../../account-rotation/index.ts';
import { type Authority, describeProblem, type RemoteOrder } from './authority.ts';
import type { DnsZone } from './dns/providers.ts';
import { type Cert, challengeName, type Order, PROVING_MS_MAX, type Proof } from './records.ts';

/** The most names that one step works on, so that it ends within its time. */
const NAMES_IN_STEP = 8;
const POLL_MS_MAX = 60_000;
/** A record that takes longer to appear is reported, but the vault still waits for it. */
const PROPAGATION_MS_USUAL = 10 * 60_000;
const COMMON_NAME_LENGTH_MAX = 64;

export interface Step {
  readonly cert: Cert;
  readonly accountUrl: string;
  readonly authority: Authority;
  /** The zone of each of the certificate's names, without "*.". */
  readonly zoneNames: ReadonlyMap<string, string>;
  zone(name: string): DnsZone;
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

export interface Issued extends ReadCertificate {
  /** The certificate and then its issuers, in PEM. */
  readonly chain: string;
  readonly privateKey: string;
}

interface Progress {
  readonly order: Order;
  readonly waitMs: number;
}

/** The order can't succeed any more, so the next attempt needs a new one. */
export class OrderFailed extends StrongroomError {
  constructor(message: string) {
    super('account.refused', message);
  }
}

/** @throws StrongroomError */
export async function nextStep(
  step: Step,
  order: Order | undefined,
): Promise<Progress | { readonly issued: Issued }> {
  const { authority, nowMs } = step;
  if (order === undefined || order.accountUrl !== step.accountUrl) return await begin(step);
  const remote = await authority.order(order.url).catch(endOrder);
  const isLate = nowMs > order.beganAtMs + PROVING_MS_MAX;
  const pollMs = Math.min(Math.max(0, nowMs - order.beganAtMs) / 4, POLL_MS_MAX);
  const waiting = { order, waitMs: Math.ceil(Math.max(pollMs, remote.waitMs)) };
  switch (remote.status) {
    case 'pending':
      if (isLate) throw new OrderFailed('The names were not proved within two hours');
      return (await prove(step, order)) ?? waiting;
    case 'ready':
      await authority.finalize(remote, await requestOf(step.cert, order)).catch(endOrder);
      return waiting;
    case 'processing':
      if (isLate)
        throw serverUnreachable('Cannot get the certificate', 'the CA has not issued it yet');
      return waiting;
    case 'valid':
      return {
        issued: issuedIn(await authority.certificate(remote).catch(endOrder), step.cert, order),
      };
    case 'invalid':
      throw new OrderFailed(`The CA rejected the order: ${await whyInvalid(authority, remote)}`);
  }
}

function endOrder(error: unknown): never {
  throw isRefusal(error) ? new OrderFailed(error.message) : error;
}

async function begin({ cert, authority, accountUrl, nowMs, signal }: Step): Promise<Progress> {
  const { url, authorizations: unread } = await authority.newOrder(cert.domains).catch(endOrder);
  const key = Buffer.from(await newKeyPair(cert.keyType, { signal })).toString('base64');
  return { order: { url, accountUrl, key, beganAtMs: nowMs, unread, proofs: [] }, waitMs: 0 };
}

/**
 * Works on the proofs that are furthest behind. So the CA is only asked once all records are visible, and can't cache an
 * answer that lacks one. @returns undefined if there is nothing to do but wait.
 */
async function prove(step: Step, order: Order): Promise<Progress | undefined> {
  const { authority, nowMs } = step;
  if (order.unread.length > 0) {
    const proofs = [...order.proofs];
    for (const url of order.unread.slice(0, NAMES_IN_STEP))
      proofs.push(...(await proofFor(step, url)));
    return { order: { ...order, proofs, unread: order.unread.slice(NAMES_IN_STEP) }, waitMs: 0 };
  }
  const stage = (['planned', 'written', 'visible'] as const).find((one) =>
    order.proofs.some((proof) => proof.stage === one),
  );
  const changed = new Map<Proof, Proof>();
  const due = order.proofs.filter((one) => one.stage === stage).slice(0, NAMES_IN_STEP);
  for (const proof of stage === 'written' ? await visibleAmong(step, due) : due) {
    if (stage === 'planned') {
      const changeId = await step.zone(proof.zone).add(proof);
      changed.set(proof, { ...proof, stage: 'written', writtenAtMs: nowMs, changeId });
    } else if (stage === 'visible') {
      await authority.requestCheck(proof.challengeUrl).catch(endOrder);
      changed.set(proof, { ...proof, stage: 'answered' });
    } else changed.set(proof, { ...proof, stage: 'visible' });
  }
  if (changed.size === 0) return undefined;
  const proofs = order.proofs.map((proof) => changed.get(proof) ?? proof);
  return { order: { ...order, proofs }, waitMs: 0 };
}

/** @returns nothing if the CA needs no proof of this name now. */
async function proofFor({ authority, zoneNames }: Step, url: string): Promise<readonly Proof[]> {
  const { status, identifier, challenges } = await authority.authorization(url).catch(endOrder);
  if (status !== 'pending') return [];
  const zone = zoneNames.get(identifier.value);
  if (zone === undefined) throw new OrderFailed('The CA asks to prove a name that was not ordered');
  const challenge = challenges?.find(({ type }) => type === 'dns-01');
  if (challenge?.token === undefined)
    throw new OrderFailed(`The CA offers no DNS-01 challenge for ${identifier.value}`);
  const name = challengeName(identifier.value);
  const value = authority.answerTo(challenge.token);
  return [{ zone, name, value, challengeUrl: challenge.url, stage: 'planned', writtenAtMs: 0 }];
}

/** Clouds are called in turn, because they limit the rate. Nameservers are queried together, because each may time out. */
async function visibleAmong(step: Step, proofs: readonly Proof[]): Promise<readonly Proof[]> {
  const applied: Proof[] = [];
  for (const proof of proofs) {
    const zone = step.zone(proof.zone);
    const ageMs = step.nowMs - proof.writtenAtMs;
    if (ageMs < zone.delayMs) continue;
    if (await zone.isApplied(proof, ageMs)) applied.push(proof);
    else requireTimely(step, proof, 'the change is still pending at the provider');
  }
  const areVisible = await Promise.all(applied.map((proof) => isVisible(step, proof)));
  return applied.filter((_, at) => areVisible[at]);
}

async function isVisible(step: Step, proof: Proof): Promise<boolean> {
  const lacking = await step.zone(proof.zone).serverWithout(proof, step.nowMs - proof.writtenAtMs);
  if (lacking !== undefined) requireTimely(step, proof, `${lacking} does not have it`);
  return lacking === undefined;
}

function requireTimely(step: Step, { zone, name, writtenAtMs }: Proof, obstacle: string): void {
  if (step.nowMs - writtenAtMs - step.zone(zone).delayMs >= PROPAGATION_MS_USUAL)
    throw serverUnreachable(`The record ${name} was written`, obstacle);
}

async function whyInvalid(authority: Authority, remote: RemoteOrder): Promise<string> {
  // The order's own error is often less precise than that of its challenge.
  for (const url of remote.authorizations) {
    const found = await authority.authorization(url).catch(() => undefined);
    if (found === undefined) break;
    const why = describeProblem(found.challenges?.find(({ error }) => error)?.error);
    if (why !== undefined) return why;
  }
  return describeProblem(remote.error) ?? 'it has expired';
}

function requestOf({ domains }: Cert, { key }: Order): Promise<Uint8Array> {
  const commonName = domains.filter(({ length }) => length <= COMMON_NAME_LENGTH_MAX).slice(0, 1);
  const names = extensions.altNames({ ...noAltNames, dns: domains }, commonName.length > 0);
  return signRequest(
    { subject: distinguishedName({ commonName }), extensions: extensions.present([names]) },
    softwareKey(Buffer.from(key, 'base64')),
    { bits: 0, isPss: false },
  );
}

/** Checks a certificate before it replaces one that works. A CA may return the order of another client with the same names. */
function issuedIn(pem: string, { domains }: Cert, { key }: Order): Issued {
  const privateKey = `${toPem(Buffer.from(key, 'base64'), 'PRIVATE KEY')}\n`;
  try {
    const all = pemBlocks(pem).map(({ der }) => readCertificate(der));
    const [own] = all;
    const names = own?.extensions.get(extensionIds.altNames);
    const { dns } = names === undefined ? noAltNames : readAltNames(names.value);
    if (
      own !== undefined &&
      own.notAfterMs > own.notBeforeMs &&
      readPublicKey(own.publicKey).equals(createPublicKey(privateKey)) &&
      domains.every((domain) => dns.includes(domain))
    )
      return {
        ...own,
        privateKey,
        chain: all.map(({ der }) => `${certificatePem(der)}\n`).join(''),
      };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  throw new OrderFailed('The CA returned no certificate for the ordered names and key');
}
