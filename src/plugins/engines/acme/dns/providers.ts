import { invalidRequest } from '../../../../lib/index.ts';
import { safeAddress } from '../../../../outbound/egress/index.ts';
import { defaultHttpName } from '../../../../vault/index.ts';
import { isRefusal } from '../../../account-rotation/index.ts';
import { credentialFields, zoneFields } from '../fields.ts';
import type { Proof, TxtRecord, Zone, ZoneSettings } from '../records.ts';
import { azureDns } from './azure-dns.ts';
import { cloudDns } from './cloud-dns.ts';
import { dnsAddress, serverWithout } from './nameservers.ts';
import type { Provider, ZoneContext } from './provider.ts';
import { rfc2136 } from './rfc2136.ts';
import { route53 } from './route53.ts';

const PROVIDERS: ReadonlyMap<string, Provider> = new Map([
  ['rfc2136', rfc2136],
  ['aws', route53],
  ['google', cloudDns],
  ['azure', azureDns],
]);
const SETTINGS = Object.keys({ ...zoneFields, ...credentialFields }) as (keyof ZoneSettings)[];
const COMMON = ['provider', 'nameservers', 'propagationDelayMs'];

export interface DnsZone {
  /** How long to wait after `add`. */
  readonly delayMs: number;
  /** @returns the provider's id for the change, if it has one. */
  add(record: TxtRecord): Promise<string | undefined>;
  remove(record: TxtRecord): Promise<unknown>;
  /** Whether the provider has finished a change that was made `ageMs` ago. */
  isApplied(proof: Proof, ageMs: number): Promise<boolean>;
  /** A nameserver that still has to get the record; undefined if there is none. */
  serverWithout(record: TxtRecord, ageMs: number): Promise<string | undefined>;
}

/** Its methods throw StrongroomError `account.refused` or `account.server-unreachable`. */
export function dnsZone(c: ZoneContext): DnsZone {
  const provider = providerOf(c.zone);
  return {
    delayMs: c.zone.propagationDelayMs,
    add: (record) => provider.change(c, record, true),
    remove: (record) => provider.change(c, record, false),
    async isApplied(proof, ageMs) {
      try {
        if (proof.changeId !== undefined && provider.isApplied !== undefined)
          return await provider.isApplied(c, proof, proof.changeId);
      } catch (error) {
        // Reading a change needs a permission of its own, which is optional.
        if (!isRefusal(error)) throw error;
      }
      return ageMs >= (provider.applyMs ?? 0);
    },
    serverWithout: (record, ageMs) => serverWithout(c, record, ageMs),
  };
}

/** @throws StrongroomError `request.invalid` */
export function checkZone(zone: Zone): void {
  const provider = providerOf(zone);
  const fault = faultOfFields(zone, provider) ?? faultOfAddresses(zone) ?? provider.faultOf(zone);
  if (fault !== undefined) throw invalidRequest(`Cannot use the zone: ${fault}`);
}

function providerOf({ provider }: Zone): Provider {
  const found = PROVIDERS.get(provider);
  if (found === undefined)
    throw invalidRequest(`provider must be one of ${[...PROVIDERS.keys()].join(', ')}`);
  return found;
}

function faultOfFields(zone: Zone, { needs, credentials, optional }: Provider): string | undefined {
  const needed = zone.useNodeIdentity ? needs : [...needs, ...credentials];
  const known = [...COMMON, ...needed, ...optional];
  const other = SETTINGS.find((name) => zone[name] && !known.includes(name));
  if (other !== undefined)
    return credentials.includes(other)
      ? `set either ${defaultHttpName(other)} or use_node_identity`
      : `${defaultHttpName(other)} is not a setting of the provider ${zone.provider}`;
  const missing = needed.find((name) => !zone[name]);
  return missing && `${defaultHttpName(missing)} is missing`;
}

function faultOfAddresses({ nameservers, endpoint, isOutsideOnly }: Zone): string | undefined {
  if (!nameservers.every((one) => dnsAddress(one) !== undefined))
    return 'each of nameservers must be HOST or HOST:PORT';
  if (endpoint === '') return undefined;
  if (isOutsideOnly) return 'endpoint is allowed only in the root namespace';
  return safeAddress(endpoint)?.origin === endpoint
    ? undefined
    : 'endpoint must be a URL without a path, such as https://dns.example.com';
}
