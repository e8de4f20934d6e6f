/**
 * The vault as an ACME client (RFC 8555). It orders certificates from a public CA, proves their names with DNS-01, and
 * writes them to KV secrets, where programs read or watch them like any other.
 *
 * An order takes minutes, so the leader advances it by one stored step each time that its record is due (`renewal.ts`).
 * Every step may run twice, and stores what it is going to create elsewhere before it does so. The protocols are loaded
 * with their first use.
 */

import { systemClock } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { latestRule, namedKeyRule } from '../../../vault/index.ts';
import type { CloudEngineOptions } from '../cloud-engine-options.ts';
import { recordKinds } from '../record-kinds.ts';
import { accountOperations } from './account-operations.ts';
import { certOperations } from './cert-operations.ts';
import { declaredKeys } from './declared-keys.ts';
import { type Account, type AcmeDeps, kinds } from './records.ts';
import { zoneOperations } from './zone-operations.ts';

/** Few at once, because CAs and DNS services limit the rate of requests. */
const atOnce = { all: 4, inFolder: 4 };
/** Changes of the same name at a cloud would conflict. */
const oneInZone = { all: 4, inFolder: 1 };

export function acmeEngine({
  clock = systemClock,
  environment = process.env,
}: CloudEngineOptions = {}): Plugin {
  const deps: AcmeDeps = { clock, environment };
  const jobs = () => import('./renewal.ts');
  return {
    kind: 'secrets',
    type: 'acme',
    about: 'Orders and renews certificates of a public CA, and writes them to KV secrets.',
    forms: {
      configure: { common: ['directoryUrl', 'email', 'termsAgreed'] },
      putZone: {
        title: 'DNS zone',
        common: [
          {
            name: 'provider',
            options: {
              rfc2136: 'Own server (RFC 2136)',
              aws: 'Amazon Route 53',
              google: 'Google Cloud DNS',
              azure: 'Azure DNS',
            },
          },
          { name: 'server', when: { provider: ['rfc2136'] } },
          { name: 'tsigName', when: { provider: ['rfc2136'] } },
          { name: 'tsigSecret', when: { provider: ['rfc2136'] } },
        ],
      },
      renew: { title: 'Renew now', of: 'putCert' },
    },
    keys: declaredKeys,
    records: recordKinds(kinds, {
      account: { key: namedKeyRule<Account>(['ACME key', 'config'], ({ key }) => key) },
      // Zones and certificates go back together with the orders in progress.
      zone: {
        inRestore: { partOf: kinds.txtRecord, isBrought: true },
        items: [{ label: ['zone', 'zones/{name}'] }],
      },
      cert: { inRestore: 'data', items: [{ label: ['certificate', 'certs/{name}'] }] },
      destination: 'data',
      renewal: {
        inRestore: 'data',
        inMerge: 'never',
        atOnce,
        changesOutside: () => true,
        ended: async (...due) => await (await jobs()).advance(deps, ...due),
      },
      txtRecord: {
        inRestore: { mirror: latestRule(['TXT record in the zone', 'zones/{first}']) },
        atOnce: oneInZone,
        changesOutside: () => true,
        ended: async (...due) => await (await jobs()).cleanUp(deps, ...due),
      },
    }),
    errors: { 'acme.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    actions: ['revoke', 'renew'],
    operations: [...accountOperations(deps), ...zoneOperations(), ...certOperations()],
  };
}
