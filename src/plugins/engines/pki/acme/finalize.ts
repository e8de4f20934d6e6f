import {
  authorityIn,
  noAltNames,
  type ReadRequest,
  readRequest,
} from '../../../../formats/x509/index.ts';
import { DAY_MS, hasCode, StrongroomError } from '../../../../lib/index.ts';
import { lifeTimes, type MountRef, type ProcedureContext } from '../../../../vault/index.ts';
import type { WantedNames } from '../allowed-names.ts';
import { signPlanned } from '../issue-certificate.ts';
import { requireFitting } from '../key-choice.ts';
import { moment } from '../life.ts';
import { planCertificate } from '../plan-certificate.ts';
import type { Role } from '../role-fields.ts';
import { newSerial } from '../serial-number.ts';
import { extendAccount } from './accounts.ts';
import {
  holderOf,
  type KnownOrder,
  nobody,
  openOrders,
  openOrdersOf,
  orderReply,
  requireOrder,
  statusOf,
  writeOrder,
} from './orders.ts';
import { AcmeProblem } from './problem.ts';
import { accountOf, requireAccount } from './sender.ts';
import type { AcmeReply, AcmeRequest } from './serve.ts';
import { bytesOf } from './signed-message.ts';

/** How long the certificate can be downloaded from its order. */
const FETCHED_MS = 7 * DAY_MS;
/** The maximum length of a common name (RFC 5280, appendix A). */
const COMMON_NAME_MAX = 64;

/** Issues the certificate of an order after its names were proven (RFC 8555 7.4). */
export async function finalize(r: AcmeRequest): Promise<AcmeReply> {
  const { directory, nowMs, mount, random, id } = r;
  const account = accountOf(r.sender);
  const { role, issuer } = directory;
  const request = requestIn(r.sender.fields?.['csr']);
  if (request.key.equals(r.sender.key.key))
    throw badCsr('The certificate needs a key of its own, not that of the account');
  // Retries of an order don't overlap, because requests with the same path run one after the other.
  const plan = await r.transact((at) => {
    const known = requireOrder(at, account.id, id);
    const status = statusOf(at, known, nowMs);
    if (status === 'valid') return undefined;
    if (status !== 'ready')
      throw new AcmeProblem('orderNotReady', `The order is ${status}: it has to be ready`);
    const names = namesFor(request, known, role);
    return asBadCsr(() => {
      requireFitting(role, request.key);
      const lifeMs = Math.min(directory.config.maxTtlMs, issuer.certificate.notAfterMs - nowMs);
      const rules = within(role, mount, { lifeMs, nowMs });
      const wanted = { publicKey: request.publicKey, names, issuerRef: issuer.id };
      return planCertificate({ ...at, mount, nowMs, requester: nobody }, rules, wanted);
    });
  });
  if (plan !== undefined) {
    const serial = newSerial(random, plan.life.notAfterMs);
    // Updates the order in the transaction that stores the certificate, because the client can only download it from
    // there.
    const transact: ProcedureContext['transact'] = (run, options) =>
      r.procedure.transact(async (storage) => {
        const at = { storage, mount };
        const { order } = requireOrder(at, account.id, id);
        const endsAtMs = nowMs + FETCHED_MS;
        writeOrder(at, account.id, id, { ...order, serial, issuerId: issuer.id, endsAtMs });
        extendAccount(at, requireAccount(at, directory, account.id), plan.life.notAfterMs);
        return await run(storage);
      }, options);
    const requester = { ...nobody, displayName: holderOf(account.id) };
    await signPlanned({ transact, nowMs, random, mount, requester }, plan, undefined, serial);
    r.allowances.refund(openOrdersOf(account.id), openOrders);
  }
  return await r.transact((at) =>
    orderReply(at, directory, { ...requireOrder(at, account.id, id), nowMs }),
  );
}

/** Shortens the maximum lifetime of a role to the limit for ACME certificates. */
function within<Rules extends Role>(
  role: Rules,
  mount: MountRef,
  { lifeMs, nowMs }: { readonly lifeMs: number; readonly nowMs: number },
): Rules {
  const maxTtlMs = Math.min(role.maxTtlMs || lifeTimes(mount.tuning ?? {}).maxMs, lifeMs);
  const isLonger = role.notAfter !== '' && moment(role.notAfter, 'notAfter') > nowMs + maxTtlMs;
  const notAfter = isLonger ? new Date(nowMs + maxTtlMs).toISOString() : role.notAfter;
  return { ...role, maxTtlMs, notAfter };
}

/** Parses the signing request with which a client finalizes an order. @throws AcmeProblem `badCSR` */
function requestIn(csr: unknown): ReadRequest {
  const request = asBadCsr(() => readRequest(bytesOf(csr)));
  if (authorityIn(request.extensions) !== undefined)
    throw badCsr('The request is for a CA certificate');
  return request;
}

/** Returns the names for an order's certificate. The signing request must not contain any that the order lacks. */
function namesFor(request: ReadRequest, { order }: KnownOrder, role: Role): WantedNames {
  const { altNames, subjectParts } = request;
  const [commonName = '', ...more] = subjectParts.commonName ?? [];
  const others = [...altNames.emails, ...altNames.uris, ...altNames.others, ...more];
  const ordered = order.identifiers.map(({ value }) => value);
  const requested = new Set([
    ...altNames.dns.map((name) => name.toLowerCase()),
    ...altNames.ips,
    ...(commonName === '' ? [] : [commonName.toLowerCase()]),
  ]);
  const isSame = requested.size === ordered.length && ordered.every((name) => requested.has(name));
  if (!isSame || others.length > 0)
    throw badCsr(
      `The request has to be for the names of the order and no others: ${ordered.join()}`,
    );
  const named = (type: 'dns' | 'ip') =>
    order.identifiers.filter((identifier) => identifier.type === type).map(({ value }) => value);
  const short = ordered.find((name) => name.length <= COMMON_NAME_MAX) ?? '';
  return {
    commonName: commonName.toLowerCase() || (role.requireCn ? short : ''),
    isCommonNameAlt: false,
    altNames: { ...noAltNames, dns: named('dns'), ips: named('ip') },
  };
}

const badCsr = (why: string) => new AcmeProblem('badCSR', why);

function asBadCsr<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof StrongroomError && hasCode(error, 'request.invalid'))
      throw badCsr(error.message);
    throw error;
  }
}
