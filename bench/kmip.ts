// Measures KMIP's Get and Create beside PyKMIP's server, and Locate by name among few and many keys.
//
//   npm run bench -- kmip
//   npm run bench -- kmip --keys 5000 --seconds 1 --rounds 1 --connections 16 --voters 3
//
// The same Go client loads both servers in alternating rounds, over mutual TLS. Both store their keys on disk. Only
// Strongroom encrypts them, and writes an audit log. Locate uses one connection, and a cluster for each size.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { LocalCluster } from '../chaos/index.ts';
import { isInLoopbackNetwork, rerunInLoopbackNetwork } from '../scripts/loopback-only.ts';
import { eventually } from '../src/cli/local-cluster/index.ts';
import { strongroom } from '../test/harness/command.ts';
import { freePort } from '../test/harness/free-port.ts';
import {
  buildGoClient,
  GO_CLIENT,
  KmipSite,
  pythonEnv,
} from '../test/harness/kmip-clients/programs.ts';
import { LoopbackNetwork } from '../test/harness/loopback-network.ts';
import { median } from './measure.ts';
import { renderTable } from './report.ts';

const RATE_RATIO_MIN = 5;
const LOCATE_RATIO_MAX = 2;
const FEW_KEYS = 1000;
const READ_KEYS = 50;
const FILL_CONNECTIONS = 64;

const { values } = parseArgs({
  options: {
    keys: { type: 'string', default: '100000' },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    connections: { type: 'string', default: '16' },
    voters: { type: 'string', default: '1' },
  },
});
const keys = Number(values.keys);
const roundMs = Number(values.seconds) * 1000;

if (!isInLoopbackNetwork()) {
  await buildGoClient();
  process.exit(await rerunInLoopbackNetwork());
}
// oxlint-disable-next-line no-restricted-globals -- benchmarks run on Node 24
await using stack = new AsyncDisposableStack();
const network = stack.use(await LoopbackNetwork.start());
const large = await startStrongroom();
const pykmip = await startPykmip(large);
const rows = [['requests a second', 'first', 'second', 'ratio', 'goal']];
for (const kind of ['get', 'create']) {
  const side = (to: string) => () => load(to, kind, Number(values.connections), READ_KEYS, roundMs);
  await compare(
    `${kind}: Strongroom, PyKMIP`,
    side(large),
    side(pykmip),
    (ratio) => ratio >= RATE_RATIO_MIN,
  );
}
const small = await startStrongroom();
await load(small, 'fill', FILL_CONNECTIONS, 0, FEW_KEYS);
await load(large, 'fill', FILL_CONNECTIONS, 0, keys);
await compare(
  `locate: ${FEW_KEYS}, ${keys} named keys`,
  () => load(small, 'locate', 1, FEW_KEYS, roundMs),
  () => load(large, 'locate', 1, keys, roundMs),
  (ratio) => ratio <= LOCATE_RATIO_MAX,
);
process.stdout.write(renderTable(rows));

/** Adds the medians to the table. An extra round warms both sides up. */
async function compare(
  name: string,
  first: () => Promise<number>,
  second: typeof first,
  isMet: (ratio: number) => boolean,
) {
  const rounds: (readonly [number, number])[] = [];
  while (rounds.length <= Number(values.rounds)) rounds.push([await first(), await second()]);
  rounds.shift();
  const ratio = median(rounds.map(([a, b]) => a / b));
  const rates = ([0, 1] as const).map((side) =>
    median(rounds.map((round) => round[side])).toFixed(0),
  );
  rows.push([name, ...rates, ratio.toFixed(2), isMet(ratio) ? 'met' : 'MISSED']);
  if (!isMet(ratio)) process.exitCode = 1;
}

async function load(
  connection: string,
  kind: string,
  ...numbers: readonly number[]
): Promise<number> {
  const { status, stdout, stderr } = await network.run(GO_CLIENT, [
    connection,
    'load',
    kind,
    ...numbers.map(String),
  ]);
  if (status !== 0) throw new Error(stderr);
  return Number(stdout);
}

/** @returns the file with which the Go client connects. */
async function startStrongroom(): Promise<string> {
  const site = new KmipSite(await freePort());
  const cluster = stack.use(await LocalCluster.start({ voters: Number(values.voters), site }));
  const folder = join(cluster.folder, 'client');
  const args = ['kmip', 'connect', 'other', 'bench', '--format=json', '--out', folder];
  const { status, out, err } = await strongroom(cluster, args);
  if (status !== 0) throw new Error(err);
  writeFileSync(`${folder}.json`, out);
  return `${folder}.json`;
}

/** The server accepts the client certificate of that connection to Strongroom. */
async function startPykmip(connection: string): Promise<string> {
  const { files } = JSON.parse(readFileSync(connection, 'utf8')) as { files: { ca: string } };
  const { home } = network;
  const port = await freePort();
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem';
  const names = '-subj /CN=pykmip -addext subjectAltName=IP:127.0.0.1';
  await network.run('openssl', `req -x509 ${key} ${names} -out cert.pem`.split(' '));
  const settings = [
    '[server]',
    'hostname=127.0.0.1',
    `port=${port}`,
    `certificate_path=${home}/cert.pem`,
    `key_path=${home}/key.pem`,
    `ca_path=${files.ca}`,
    `policy_path=${home}`,
    `database_path=${home}/keys.db`,
    'auth_suite=TLS1.2',
    'logging_level=WARNING',
  ];
  writeFileSync(`${home}/server.conf`, settings.join('\n'));
  const server = [
    'python3',
    '-m',
    'kmip.services.server.server',
    '-f',
    'server.conf',
    '-l',
    `${home}/log`,
  ];
  // The server forks helpers, which end with its process namespace.
  network.spawn('unshare', ['--pid', '--kill-child', ...server], {
    env: pythonEnv,
    stdio: 'ignore',
  });
  const file = `${home}/connection`;
  writeFileSync(
    file,
    JSON.stringify({ hosts: ['127.0.0.1'], port, files: { ...files, ca: `${home}/cert.pem` } }),
  );
  await eventually(async () => (await load(file, 'get', 1, 1, 100)) > 0, "PyKMIP's server answers");
  return file;
}
