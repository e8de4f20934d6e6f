import { safeForTerminal, timeText } from '../../lib/index.ts';
import type { Check } from './check.ts';
import type { Facts } from './facts.ts';

/** Programs that renew certificates of 90 days do so with 30 days left. */
const LEFT_MS_MIN = 20 * 86_400_000;

export const apiCertificateCheck: Check = {
  id: 'api-certificates',
  fromDay: 0,
  isOfCluster: true,
  isOfEachNode: true,
  // A certificate may be meant to live only for days.
  isAdvice: true,
  subject: 'your own certificates for clients',
  about: 'Your own certificates for clients are valid for another 20 days',
  problem: 'A certificate for clients has expired or expires soon',
  why: 'Clients reject a node whose certificate has expired, and no node renews that of api.tls',
  applies: async (facts) => (await certificatesOf(facts)).length > 0,
  async look(facts) {
    return (await certificatesOf(facts))
      .filter(({ endsMs }) => endsMs - facts.nowMs < LEFT_MS_MIN)
      .map(({ node, endsMs }) => ({
        found: `The certificate of api.tls on node ${safeForTerminal(node)} is valid until ${timeText(endsMs)}`,
        mend: 'replace its two files; the node reads them again by itself, or at once after SIGHUP',
      }));
  },
};

async function certificatesOf(facts: Facts) {
  const nodes = [...(await facts.ofEachNode('cluster.configuration'))];
  return nodes.flatMap(([node, { apiCertificateEndsMs: endsMs }]) =>
    endsMs ? [{ node, endsMs }] : [],
  );
}
