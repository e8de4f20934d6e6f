import { hasCode } from '../../lib/index.ts';
import { AS_WRITER, type Check, type Trouble } from './check.ts';
import type { Facts } from './facts.ts';

const PAGE_CERTS = 1000;
/** An order that takes longer has failed, unless no leader works on it. */
const OVERDUE_MS = 3 * 3_600_000;

/** Finds certificates of public CAs that the vault cannot order or renew. */
export const renewalsCheck: Check = {
  id: 'acme-renewals',
  fromDay: 0,
  subject: 'renewals of public certificates',
  about: 'No renewal of a public certificate is failing',
  problem: 'A public certificate is not being renewed',
  why: 'Clients refuse a server once its certificate has expired',
  toInclude: 'give the token the policy of strongroom doctor --show-policy',
  async look(facts) {
    const { mounts, areAll } = await mountsOf(facts);
    const troubles: Trouble[] = [];
    for (const { path } of mounts.filter(({ type }) => type === 'acme')) {
      const mount = path.replace(/\/$/, '');
      for (let after: string | undefined = ''; after !== undefined; ) {
        const request: { mount: string; after: string; limit: number } = {
          mount,
          after,
          limit: PAGE_CERTS,
        };
        const { items, more } = await facts.query('acme.listCerts', request);
        for (const { name, problem, renewsAtMs, expiresAtMs } of items) {
          const fault = problem || whyLate(renewsAtMs, expiresAtMs, facts.nowMs);
          if (fault === undefined) continue;
          const at = `${mount}/certs/${name}`;
          const end =
            expiresAtMs === 0
              ? 'not issued yet'
              : `valid until ${new Date(expiresAtMs).toISOString()}`;
          troubles.push({
            found: `${at} (${end}): ${fault}`,
            mend: `correct that, and retry ${AS_WRITER}: ${facts.commandLine('write', `${at}/renew`)}`,
          });
        }
        after = more ? items.at(-1)?.name : undefined;
      }
    }
    return areAll || troubles.length > 0 ? troubles : 'skipped';
  },
};

function whyLate(renewsAtMs: number, expiresAtMs: number, nowMs: number): string | undefined {
  if (renewsAtMs + OVERDUE_MS <= nowMs) return 'Its renewal is overdue';
  // A leader whose clock was far ahead plans a renewal too late.
  return expiresAtMs !== 0 && expiresAtMs <= renewsAtMs
    ? "It expires before its renewal: check the nodes' clocks"
    : undefined;
}

/** Without the right to list all mounts, those that the token may know of are checked. */
export async function mountsOf(facts: Facts) {
  try {
    return { mounts: (await facts.query('namespace.listMounts', {})).mounts, areAll: true };
  } catch (error) {
    if (!hasCode(error, 'auth.permission-denied')) throw error;
    return { mounts: (await facts.query('namespace.reachableMounts', {})).secrets, areAll: false };
  }
}
