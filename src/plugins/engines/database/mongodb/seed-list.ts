import dns from 'node:dns/promises';
import { readQuery } from '../../../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import { HOSTS_MAX, hostOf, type MongoAddress, optionsIn } from './address.ts';

const OF_TXT = new Set(['authsource', 'loadbalanced', 'replicaset']);

/** Expands a mongodb+srv:// address (MongoDB's Initial DNS Seedlist Discovery). @throws the resolver's error. */
export async function listedInDns(address: MongoAddress): Promise<MongoAddress> {
  const name = address.hosts[0]?.host ?? '';
  const [records, texts] = await Promise.all([
    dns.resolveSrv(`_mongodb._tcp.${name}`),
    dns.resolveTxt(name).catch(() => []),
  ]);
  const hosts = records.slice(0, HOSTS_MAX).map((one) => hostOf(`${one.name}:${one.port}`));
  // TLS checks only the names in these records, so they must stay in the domain that was configured.
  const labels = name.split('.');
  const domain = labels.slice(labels.length < 3 ? 0 : 1).join('.');
  if (hosts.length === 0 || !hosts.every(({ host }) => host.endsWith(`.${domain}`)))
    throw invalidRequest(`The SRV records of connection_url must name servers in ${domain}`);
  const named = Object.entries(optionsIn(readQuery(texts[0]?.join('') ?? '')));
  const defaults = Object.fromEntries(named.filter(([option]) => OF_TXT.has(option)));
  return { ...address, isSrv: false, hosts, options: { ...defaults, ...address.options } };
}
