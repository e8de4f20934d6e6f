import { execFile, spawn, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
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

test.runIf(hasTools)(
  'the example services write each order once, while their replica and the leader are killed',
  async () => {
    const [typescript, cluster] = await Promise.all([
      buildExamples(),
      // A busy machine must not cause an election, because the README's commands don't retry.
      TestCluster.start({ voters: 3, replicas: ['west'], config: { raft: { electionTicks: 80 } } }),
    ]);
    const owner = await cluster.client();
    const env = { STRONGROOM_CACERT: cluster.caFile, ...(await createRole(cluster)) };
    const { leader } = await owner.call('cluster.status', {});
    // The leader follows the replica, so that both kills hit the node that Go and Python use.
    const order = [...new Set([4, leader, 1, 2, 3])].map((id) => cluster.addresses[id - 1] ?? '');
    const all = { ...env, STRONGROOM_ADDR: order.join() };
    const services = {
      go: start(['./service'], `${COPY}/examples/go`, all),
      python: start(['python3', 'service.py'], `${COPY}/examples/python`, all),
      typescript: start(['node', 'service.ts'], typescript, { ...env, STRONGROOM_ADDR: order[0] }),
    };
    const untilAllPrint = (text: string) =>
      Promise.all(Object.values(services).map((prints) => prints(text)));
    let count = 0;
    const placeOrders = () =>
      Promise.all(
        Array.from({ length: 10 }, () => owner.kv.put(`orders/${++count}`, { number: count })),
      );
    await owner.call('kv.putConfig', { mount: 'secret', maxVersions: 100 });
    await untilAllPrint('watching');

    for (const id of [4, leader]) {
      await placeOrders();
      // The services are now in the middle of these orders.
      await cluster.node(id).stop('SIGKILL');
      await placeOrders();
      await untilAllPrint(`has receipt ${count}\n`);
    }
    await owner.call('lease.revokePrefix', { prefix: 'auth/approle/' });
    await Promise.all([services.go('ermission'), services.python('ermission')]);
    await owner.kv.put(`orders/${++count}`, { number: count });
    await untilAllPrint(`orders/${count} has receipt`);

    const numbers = Array.from({ length: count }, (_, at) => at + 1);
    for (const language of Object.keys(services)) {
      const path = `receipts/${language}`;
      expect((await owner.kv.get(path)).version).toBe(count);
      const receipts = await Promise.all(numbers.map((version) => owner.kv.get(path, { version })));
      expect(new Set(receipts.map(({ data }) => data?.['number']))).toEqual(new Set(numbers));
    }
  },
);

async function shell(script: string, cwd: string, env: object = {}): Promise<string> {
  return (await promisify(execFile)('sh', ['-ec', script], { cwd, env: { ...tools, ...env } }))
    .stdout;
}

/** Generates the stubs with the commands of the README. @returns the folder of the service in TypeScript. */
async function buildExamples(): Promise<string> {
  for (const folder of ['examples', 'proto']) {
    rmSync(join(COPY, folder), { recursive: true, force: true });
    cpSync(folder, join(COPY, folder), { recursive: true });
  }
  const protoc = 'protoc() { python3 -m grpc_tools.protoc "$@"; }';
  const build = go.replace(
    'go run .',
    "go build -gcflags='example.com/...=-N -l -dwarf=false' -ldflags=-s .",
  );
  const importAll = `-c "import pkgutil; [__import__(m.name) for m in pkgutil.iter_modules(['strongroom/v1'], 'strongroom.v1.')]"`;
  await Promise.all([
    shell(`${protoc}\ngo install tool\n${build}`, `${COPY}/examples/go`),
    shell(python.replace('service.py', importAll), `${COPY}/examples/python`),
  ]);
  // Node runs no TypeScript below node_modules.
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

/** Starts a service. @returns a function that waits until it has printed a text. */
function start([command = '', ...args]: readonly string[], cwd: string, env: object) {
  const child = spawn(command, args, { cwd, env: { ...tools, ...env } });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      output += chunk.toString();
    });
  return async (text: string) => {
    await expect.poll(() => (child.exitCode === null ? output : text)).toContain(text);
    expect(child.exitCode, `${command}: ${output}`).toBeNull();
  };
}
