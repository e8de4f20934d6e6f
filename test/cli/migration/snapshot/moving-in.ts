import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { SnapshotOutcome } from '../../../../src/cli/migration/index.ts';
import { VaultHttp } from '../../../../src/client/vault-http/index.ts';
import { rootToken, startDevelopmentNode } from '../../../harness/development-node.ts';
import { VaultApi } from '../../../harness/everything/everything.ts';
import type { Json } from '../../../harness/everything/vault-api.ts';
import {
  type Entries,
  ONLY_SHARE,
  packed,
  snapshotFiles,
} from '../../../harness/written-snapshot.ts';

const PROGRAM = fileURLToPath(new URL('../../../../dist/cli/main.js', import.meta.url));

export type MovingIn = Awaited<ReturnType<typeof startMovingIn>>;

/** An empty vault, and the command line that imports snapshots into it. */
export async function startMovingIn({ hasTls = false, pluginFolder = '' } = {}) {
  const home = mkdtempSync(join(tmpdir(), 'strongroom-test-'));
  const tls = hasTls ? ['--dev-tls', `--dev-tls-cert-dir=${home}`] : [];
  const plugins = pluginFolder === '' ? [] : [`--dev-plugin-dir=${pluginFolder}`];
  const node = await startDevelopmentNode([PROGRAM], home, {}, [...tls, ...plugins]);
  const address = `${hasTls ? 'https' : 'http'}://${node.address}`;
  const caFile = join(home, 'vault-ca.pem');
  const ca = hasTls ? readFileSync(caFile, 'utf8') : undefined;
  const connect = (more: object = {}) =>
    new VaultHttp({ addresses: [address], token: rootToken, ca, ...more });
  const http = connect();
  const trust = hasTls ? `--ca-cert=${caFile}` : '--insecure-plaintext';
  let files = 0;
  const file = (content: Buffer | string) => {
    const path = join(home, `file-${++files}`);
    writeFileSync(path, content);
    return path;
  };
  const start = (args: readonly string[], input = ONLY_SHARE, variables = {}) => {
    const own = { HOME: home, TMPDIR: home, STRONGROOM_ADDR: address, STRONGROOM_TOKEN: rootToken };
    const env = { PATH: process.env['PATH'], ...own, ...variables };
    const child = spawn(process.execPath, [PROGRAM, ...args, trust], { env });
    child.stdin.on('error', () => {}).end(input);
    const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]).then(
      ([out, err]) => ({ status: child.exitCode, out, err }),
    );
    return { child, ended };
  };
  const run = (...parts: Parameters<typeof start>) => start(...parts).ended;
  const snapshot = async (entries: Entries, index?: number) =>
    file(packed(await snapshotFiles(entries, index)));
  return {
    home,
    address,
    vault: new VaultApi(http),
    connect,
    file,
    snapshot,
    start,
    run,
    /** Imports these entries. @returns what was left out, and the counts that aren't all "same". */
    async bring(entries: Entries, ...flags: readonly string[]) {
      const path = await snapshot(entries);
      const ran = await run([
        'import',
        'snapshot',
        path,
        '--shares',
        '-',
        '--format=json',
        ...flags,
      ]);
      if (ran.out === '') throw new Error(ran.err);
      const { counts, remarks }: SnapshotOutcome = JSON.parse(ran.out);
      return {
        status: ran.status,
        faults: remarks.filter(({ isFault }) => isFault).map(({ path, why }) => `${path}: ${why}`),
        notes: remarks.filter(({ isFault }) => !isFault).map(({ path, why }) => `${path}: ${why}`),
        count: (what: string) => counts.find((count) => count.what === what),
      };
    },
    async [Symbol.asyncDispose]() {
      http[Symbol.dispose]();
      await node[Symbol.asyncDispose]();
      rmSync(home, { recursive: true, force: true });
    },
  };
}

/** Changes each JSON entry whose path matches. */
export function change(entries: Entries, paths: RegExp, edit: (entry: Json) => void): void {
  const found = [...entries].filter(([path]) => paths.test(path));
  if (found.length === 0) throw new Error(`No entry matches ${paths}`);
  for (const [path, value] of found) {
    const entry = JSON.parse(value.toString());
    edit(entry);
    entries.set(path, JSON.stringify(entry));
  }
}

/** A vault with these entries in each mount. A mount's path is its type, which a dash and any text may follow. */
export function entriesOf(mounts: Record<string, Record<string, object>>): Entries {
  const entries: Entries = new Map([
    ['core/cluster/local/info', '{"id":"vault"}'],
    ['core/master', '{}'],
  ]);
  const tables = { mounts: [] as object[], auth: [] as object[] };
  for (const [at, stored] of Object.entries(mounts)) {
    const name = at.replace('auth/', '');
    const table = name === at ? 'mounts' : 'auth';
    tables[table].push({
      table,
      path: `${name}/`,
      type: name.split('-')[0],
      uuid: name,
      accessor: at,
      description: '',
      config: {},
    });
    for (const [path, value] of Object.entries(stored))
      entries.set(
        `${table === 'auth' ? 'auth' : 'logical'}/${name}/${path}`,
        Buffer.isBuffer(value) ? value : JSON.stringify(value),
      );
  }
  for (const [table, all] of Object.entries(tables))
    entries.set(`core/${table}`, JSON.stringify({ entries: all }));
  return entries;
}
