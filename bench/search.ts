// Measures a search among a million secrets: reading their names once, storing them in memory, and finding some.
//
//   npm run bench -- search
//   npm run bench -- search --secrets 100000
//
// One vault in this process, with a store on this disk. The caller may list every second folder.
import { parseArgs } from 'node:util';
import { invariant } from '../src/lib/index.ts';
import type { LogIndex, NodeId, Term } from '../src/raft/index.ts';
import { encodeTransaction } from '../src/store/index.ts';
import { ROOT_NAMESPACE } from '../src/vault/index.ts';
import { mountAt } from '../src/vault/mounts/mount-at.ts';
import { openStorageTransaction, openStorageView } from '../src/vault/storage/index.ts';
import { startVault } from '../test/harness/vault.ts';
import { median } from './measure.ts';

const BATCH = 2_000;
const KIND = 2;
const ROUNDS = 9;
const teams = ['payments', 'orders', 'billing', 'mail', 'search', 'core', 'web', 'data'];

const { values } = parseArgs({ options: { secrets: { type: 'string', default: '1000000' } } });
const secrets = Number(values.secrets);
const say = (text: string) => process.stdout.write(`${text}\n`);

await using v = await startVault();
await v.call('kv.putMetadata', {
  mount: 'secret',
  path: 'model',
  customMetadata: { entries: { owner: 'ann@example.com' }, remove: [] },
});
const barrier = v.barrier();
invariant(barrier !== undefined, 'The vault is open');
using look = openStorageView({ view: v.store.view(), barrier });
const mount = mountAt(look, ROOT_NAMESPACE, 'secret/model')?.mount;
const model = mount && look.get(mount.area(KIND), ['model']);
invariant(mount !== undefined && model !== undefined, 'The model is there');

for (let from = 0; from < secrets; from += BATCH) {
  using transaction = openStorageTransaction({ view: v.store.view(), barrier });
  for (let at = from; at < Math.min(secrets, from + BATCH); at++) {
    const team = teams[at % teams.length] ?? '';
    transaction.put(mount.area(KIND), [`${team}-${at % 2_000}`, 'prod', `db-${at}`], model);
  }
  const entry = {
    index: (v.store.revision + 1) as LogIndex,
    term: 1 as Term,
    kind: 'command' as const,
    data: encodeTransaction(transaction.toTransaction()),
  };
  v.store.apply([entry], { voters: [1 as NodeId], learners: [], removed: [] });
  await v.store.whenWritable();
}

await v.store.prepareRestart();
// The state after a start, when all data is on the disk.
v.vault.forget();
global.gc?.();
const before = process.memoryUsage();
const cpu = process.cpuUsage();
for (let isWhole = false; !isWhole; ) {
  const { warnings } = await v.call('search.find', { text: 'nothing-like-it' });
  isWhole = (warnings as readonly string[]).length === 0;
}
const { user } = process.cpuUsage(cpu);
global.gc?.();
const after = process.memoryUsage();
const grown = after.heapUsed + after.arrayBuffers - before.heapUsed - before.arrayBuffers;
say(`${secrets} secrets: read in ${(user / 1e6).toFixed(1)} s of processor time`);
say(`kept in about ${(grown / 1e6).toFixed(0)} MB`);

const list = (path: string, verb = '"list"') => `path "${path}" { capabilities = [${verb}] }`;
const halves = teams.filter((_, at) => at % 2 === 0);
/** Policies of the callers. */
const callers = {
  'four rules': halves.map((team) => list(`secret/metadata/${team}-*`)),
  '500 rules for folders': Array.from({ length: 500 }, (_, at) =>
    list(`secret/metadata/${teams[at % teams.length]}-${at}/*`),
  ),
  '500 rules with a part left open': Array.from({ length: 500 }, (_, at) =>
    list(`secret/metadata/+/prod-${at}/*`, '"list", "read"'),
  ).concat(halves.map((team) => list(`secret/metadata/${team}-*`))),
  '900 rules, most deny': [
    list('secret/metadata/*', '"list", "read"'),
    ...Array.from({ length: 900 }, (_, at) =>
      list(`secret/metadata/${teams[at % teams.length]}-${at}/prod/*`, '"deny"'),
    ),
  ],
};
const words = ['db', `db-${secrets - 8}`, 'payments-8 77', 'ann@', 'q', 'nothing-like-it'];
for (const [who, rules] of Object.entries(callers)) {
  const token = await v.tokenWith(rules.join('\n'));
  say(`${who}:`);
  for (const text of words) {
    const times: number[] = [];
    let found = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const from = performance.now();
      found = ((await v.call('search.find', { text }, { token }))['found'] as unknown[]).length;
      times.push(performance.now() - from);
    }
    say(`  ${JSON.stringify(text)}: ${found} in ${median(times).toFixed(1)} ms`);
  }
}
