import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import type { Knot } from '../../harness/servers/knot.ts';
import type { Pebble } from '../../harness/servers/pebble.ts';
import {
  fixtureFile,
  ONLY_SHARE,
  packed,
  realEntries,
  snapshotFiles,
} from '../../harness/written-snapshot.ts';
import { RecordedNode, type RecordedNodeOptions } from './recorded-node.ts';
import { command, hasSucceeded, http, type Step } from './steps.ts';

const PLUGIN = '#!/bin/sh\n';

/** Creates the file of an external plug-in, which is registered but never run. */
export function installPlugin({ folder }: RecordedNode): void {
  mkdirSync(join(folder, 'plugins'));
  writeFileSync(join(folder, 'plugins/notes'), PLUGIN, { mode: 0o755 });
}

/**
 * Stores those features of the data formats that take more than a request.
 * @returns steps that read them.
 */
export async function storeMarkedFeatures(
  node: RecordedNode,
  shares: readonly string[],
  {
    options,
    knot,
    pebble,
  }: { readonly options: RecordedNodeOptions; readonly knot: Knot; readonly pebble: Pebble },
): Promise<readonly Step[]> {
  const plugin = 'sys/plugins/catalog/secret/notes';
  await node.must(http(`PUT ${plugin}`, { command: 'notes', sha256: hash('sha256', PLUGIN) }));
  const reads = [
    http(`GET ${plugin}`),
    ...(await orderCertificate(node, knot, pebble)),
    ...(await exchangeTenants(node, shares, options)),
    ...(await importTenants(node)),
    ...(await setConsistencyRules(node)),
  ];
  // A read that fails would be left out of the recording unnoticed.
  for (const step of reads) await node.must(step);
  return reads;
}

async function setConsistencyRules(node: RecordedNode) {
  for (const rule of [
    '--staleness 5s',
    '--mount secret --outage 24h',
    '--mount acme/kv --staleness 0 --outage 0',
    '--mount auth/apps --outage 12h --outage-roles web',
  ])
    await node.must(command(`operator consistency set ${rule}`));
  return [command('operator consistency show'), http('GET sys/config/consistency')];
}

async function orderCertificate(node: RecordedNode, knot: Knot, pebble: Pebble) {
  await node.must(http('POST sys/mounts/public', { type: 'acme' }));
  await node.must(http('POST public/config', pebble.config));
  await node.must(http('POST public/zones/example.com', knot.zone));
  await node.must(
    http('POST public/certs/shop', { domains: 'shop.example.com', secret: 'secret/tls' }),
  );
  const secret = http('GET secret/data/tls');
  const isDone = async () =>
    hasSucceeded(await node.run(secret)) &&
    (await knot.challenges('shop.example.com')).length === 0;
  await eventually(isDone, 'the certificate is issued');
  return [
    secret,
    ...['config', 'zones/example.com', 'certs/shop'].map((path) => http(`GET public/${path}`)),
  ];
}

/** Moves one tenant to another cluster, and one from there. */
async function exchangeTenants(
  node: RecordedNode,
  shares: readonly string[],
  options: RecordedNodeOptions,
) {
  await using other = await RecordedNode.prepare(options);
  await moveTenant('arrived', other, await other.found(), node);
  await moveTenant('departed', node, shares, other);
  node.kept.set('arrived', other.kept.get('arrived') ?? '');
  return [
    http('GET sys/export/move/departed'),
    http('GET arrived/kv/db'),
    http('GET arrived/auth/token/lookup-self', undefined, { token: 'arrived' }),
  ];
}

async function moveTenant(
  name: string,
  source: RecordedNode,
  shares: readonly string[],
  target: RecordedNode,
) {
  await source.must(http(`POST sys/namespaces/${name}`, {}));
  await source.must(http(`POST ${name}/sys/mounts/kv`, { type: 'kv' }));
  await source.must(http(`POST ${name}/kv/db`, { of: name }));
  const keep = { [name]: 'auth.client_token' };
  await source.must(
    http(`POST ${name}/auth/token/create-orphan`, { policies: ['default'] }, { keep }),
  );
  const input = target.kept.get('root') ?? '';
  const move = command(`export to-cluster ${target.address} ${name} --move --to-token -`, {
    input,
  });
  const [consent] = /\b[0-9a-f]{32}\b/.exec(JSON.stringify(await source.run(move))) ?? [];
  for (const share of shares.slice(1))
    await source.must(http(`POST sys/export/consent/${consent}`, { share }));
  await source.must(move);
}

/** Imports only the namespaces of OpenBao's snapshot, because the engines of its root namespace name other servers. */
async function importTenants(node: RecordedNode) {
  const entries = await realEntries();
  for (const [path, value] of entries) {
    const isKept = /^core\/(?:mounts|auth)\//.test(path)
      ? /"type":"(?:system|identity|cubbyhole|token)"/.test(value.toString())
      : /^(?:core|namespaces)\//.test(path);
    if (!isKept) entries.delete(path);
  }
  writeFileSync(join(node.folder, 'old.snap'), packed(await snapshotFiles(entries)));
  await node.must(command('import snapshot {folder}/old.snap --shares -', { input: ONLY_SHARE }));
  const { namespaces } = JSON.parse(readFileSync(fixtureFile('credentials.json'), 'utf8'));
  node.kept.set('imported', namespaces.token);
  return [
    http('GET sys/import/status'),
    http('GET shop/eu/auth/people/users/cy'),
    http('GET shop/eu/plain/key', undefined, { token: 'imported' }),
  ];
}
