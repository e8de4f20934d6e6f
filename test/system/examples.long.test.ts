import { execFile, spawn, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, onTestFailed, onTestFinished, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { requirement } from '../harness/requirements.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** The same folder in each run, so that Go's cache applies. */
const COPY = resolve('node_modules/.cache/examples');
const tools = {
  ...process.env,
  PATH: [
    `${COPY}/bin`,
    dirname(process.execPath),
    process.env['PATH'],
    resolve('node_modules/.go/bin'),
  ].join(':'),
  PYTHONPATH: resolve('node_modules/.grpc-python'),
  GOBIN: `${COPY}/bin`,
  GOFLAGS: '-buildvcs=false',
  // Tests have a home folder of their own, but Go's caches are in the real one.
  HOME: userInfo().homedir,
  XDG_CACHE_HOME: '',
};
const hasTools = requirement(
  'Go and grpcio-tools',
  spawnSync('sh', ['-c', 'go version && python3 -c "import grpc_tools"'], { env: tools }).status ===
    0,
  'install Go and Python with pip, and run npm run test:long',
);
const [setUp = '', go = '', python = ''] = [
  ...readFileSync('examples/README.md', 'utf8').matchAll(/```sh\n([^`]+)/g),
].map(([, block]) => block);

const PROTOC = 'protoc() { python3 -m grpc_tools.protoc "$@"; }';
const GO_BUILD = "go build -gcflags='example.com/...=-N -l -dwarf=false' -ldflags=-s";

describe.runIf(hasTools)('the examples', () => {
  beforeAll(buildExamples);

  test('write each receipt once, while their replica and the leader are killed', async () => {
    await using cluster = await TestCluster.start({
      voters: 3,
      replicas: ['west'],
    });
    const { leader } = await (await cluster.client()).call('cluster.status', {});
    // The leader follows the replica, so that both kills hit the node that Go and Python use.
    const shop = await startShop(cluster, [...new Set([4, leader, 1, 2, 3])]);
    for (const id of [4, leader]) {
      await shop.placeOrders();
      // The services are now in the middle of these orders.
      await cluster.node(id).stop('SIGKILL');
      await shop.placeOrders();
      await shop.expectReceipts();
    }
  });

  test('survive an outage, a compacted watch and expired tokens, but not a missing permission', async () => {
    await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'] });
    const shop = await startShop(cluster, [2]);
    const { owner, services } = shop;
    await owner.call('consistency.set', { stalenessMs: 5_000, outageMs: 3_600_000 });
    // A replica acknowledges a write after it has applied it.
    const writeAtReplica = () => owner.kv.put('probe', {}, { address: cluster.addresses[1] });
    const untilCurrent = () => expect.poll(writeAtReplica).toHaveProperty('version');

    // The replica forwards the first receipts to a leader that reads them only after the outage.
    shop.signal('SIGSTOP');
    await shop.placeOrders();
    await untilCurrent();
    await cluster.node(1).signal('SIGSTOP');
    shop.signal('SIGCONT');
    await shop.untilAllPrint('resuming after');
    await cluster.node(1).signal('SIGCONT');
    await untilCurrent();
    await shop.expectReceipts();

    // The first restart breaks the watches, and the second makes the nodes forget the changes.
    const restart = async () => {
      for (const node of cluster.nodes) {
        await node.stop();
        await node.start();
      }
      await untilCurrent();
    };
    shop.signal('SIGSTOP');
    await restart();
    await shop.placeOrders();
    await owner.kv.put('orders/cancelled', {});
    await owner.call('kv.delete', { mount: 'secret', path: 'orders/cancelled' });
    await restart();
    shop.signal('SIGCONT');
    await shop.untilAllPrint('resuming after store.compacted');
    await shop.expectReceipts();

    // The first refusal is for the revoked token, and the second for one that has expired.
    await owner.call('approle.putRole', {
      mount: 'approle',
      role: 'orders',
      tokenTtlMs: 6_000,
      tokenMaxTtlMs: 6_000,
    });
    await owner.call('lease.revokePrefix', { prefix: 'auth/approle/' });
    for (const service of [services.go, services.go, services.python, services.python])
      await service.prints('resuming after auth.permission-denied');
    // In this outage, their logins fail.
    await cluster.node(1).signal('SIGSTOP');
    for (const service of [services.go, services.python])
      await service.prints('resuming after replication.');
    await cluster.node(1).signal('SIGCONT');
    await untilCurrent();
    await shop.placeOrders();
    await shop.expectReceipts();

    await owner.call('policy.delete', { name: 'orders' });
    await shop.placeOrders();
    await expect
      .poll(() => Object.values(services).map(({ child }) => child.exitCode))
      .toEqual([1, 1, 1]);
  });

  test('could use any service, because the stubs of all compile', async () => {
    const [, generate] =
      /```sh\n([^`]+)/.exec(readFileSync('docs/reference/grpc-api.md', 'utf8')) ?? [];
    const importAll = `python3 -c "import pkgutil; [__import__(m.name) for m in pkgutil.iter_modules(['strongroom/v1'], 'strongroom.v1.')]"`;
    const script = [
      PROTOC,
      'rm -rf strongroom; cp examples/go/go.* .',
      generate,
      importAll,
      `${GO_BUILD} ./strongroom/v1`,
    ];
    await expect(shell(script.join('\n'), COPY)).resolves.toBe('');
  });
});

/** Starts the three services. @param ids their nodes. The service in TypeScript gets only the first. */
async function startShop(cluster: TestCluster, ids: readonly number[]) {
  const addresses = ids.map((id) => cluster.addresses[id - 1] ?? '');
  const owner = await cluster.client();
  const env = {
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_ADDR: addresses.join(),
    ...(await createRole(cluster)),
  };
  const services = {
    go: start(['./service'], `${COPY}/examples/go`, env),
    python: start(['python3', 'service.py'], `${COPY}/examples/python`, env),
    typescript: start(['node', 'service.ts'], typescriptFolder(), {
      ...env,
      STRONGROOM_ADDR: addresses[0],
    }),
  };
  const all = Object.values(services);
  const untilAllPrint = (text: string) => Promise.all(all.map(({ prints }) => prints(text)));
  const paths: string[] = [];
  await untilAllPrint('watching');
  return {
    owner,
    services,
    untilAllPrint,
    signal(signal: NodeJS.Signals) {
      for (const { child } of all) child.kill(signal);
    },
    async placeOrders() {
      const added = Array.from({ length: 10 }, (_, at) => `orders/${paths.length + at}`);
      paths.push(...added);
      await Promise.all(added.map((path) => owner.kv.put(path, { path })));
    },
    async expectReceipts() {
      // A service handles this order last, so afterwards it repeats no other.
      const last = `orders/last-${paths.length}`;
      await owner.kv.put(last, {});
      for (const language of Object.keys(services)) {
        const read = (path: string) => owner.kv.get(`receipts/${language}/${path}`);
        await expect.poll(() => read(last)).toMatchObject({ version: 1 });
        expect(await Promise.all(paths.map(read))).toMatchObject(
          paths.map((path) => ({ version: 1, data: { path } })),
        );
      }
    },
  };
}

async function shell(script: string, cwd: string, env: object = {}): Promise<string> {
  return (await promisify(execFile)('bash', ['-ec', script], { cwd, env: { ...tools, ...env } }))
    .stdout;
}

/** Generates the stubs with the commands of the README. */
async function buildExamples(): Promise<void> {
  for (const folder of ['examples', 'proto']) {
    rmSync(join(COPY, folder), { recursive: true, force: true });
    cpSync(folder, join(COPY, folder), { recursive: true });
  }
  await Promise.all([
    shell(`${PROTOC}\ngo install tool\n${go.replace('go run', GO_BUILD)}`, `${COPY}/examples/go`),
    shell(python.replace('python3 service.py', ''), `${COPY}/examples/python`),
  ]);
}

/** Copies the service to a temporary folder, because Node runs no TypeScript below node_modules. */
function typescriptFolder(): string {
  const folder = temporaryFolder();
  cpSync('examples/typescript', folder, { recursive: true });
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(resolve('.'), join(folder, 'node_modules/strongroom-client'));
  return folder;
}

async function createRole({ addresses, caFile, rootToken, folder }: TestCluster) {
  const script = `strongroom() { node ../dist/cli/main.js "$@"; }\n${setUp}\necho "$ROLE_ID $SECRET_ID"`;
  const env = {
    HOME: folder,
    STRONGROOM_ADDR: addresses.join(),
    STRONGROOM_CACERT: caFile,
    STRONGROOM_TOKEN: rootToken,
  };
  const [ROLE_ID, SECRET_ID] = (await shell(script, 'examples', env)).trim().split(/\s/).slice(-2);
  return { ROLE_ID, SECRET_ID };
}

/** Starts a service. */
function start([command = '', ...args]: readonly string[], cwd: string, env: object) {
  const child = spawn(command, args, { cwd, env: { ...tools, ...env } });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      output += chunk.toString();
    });
  onTestFailed(() => void process.stderr.write(`${command}:\n${output}`));
  let seen = 0;
  /** Waits for a text that follows the one of the previous call. */
  const prints = async (text: string) => {
    await expect.poll(() => (child.exitCode === null ? output.slice(seen) : text)).toContain(text);
    expect(child.exitCode).toBeNull();
    seen = output.indexOf(text, seen) + text.length;
  };
  return { child, prints };
}
