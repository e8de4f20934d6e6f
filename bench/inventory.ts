// Measures how long it takes to find the secrets with the most problems among a million, and how long other
// requests wait in the meantime.
//
//   npm run bench -- inventory
//   npm run bench -- inventory --secrets 100000
//
// It uses the names and facts that a node has in memory, without a store. Half of the secrets have an owner,
// and they are up to three years old. The values of the listed secrets aren't read.
import { parseArgs } from 'node:util';
import { hex, invariant } from '../src/lib/index.ts';
import { kvEngine } from '../src/plugins/engines/index.ts';
import {
  chooseSecrets,
  type SecretQuery,
} from '../src/plugins/features/inventory/choose-secrets.ts';
import { FactTable } from '../src/plugins/features/search/fact-table.ts';
import { NameIndex } from '../src/plugins/features/search/name-index.ts';
import { ROOT_NAMESPACE } from '../src/vault/index.ts';
import { mountAt } from '../src/vault/mounts/mount-at.ts';
import { Acl } from '../src/vault/policy/acl.ts';
import { parsePolicy } from '../src/vault/policy/parse-policy.ts';
import { openStorageView } from '../src/vault/storage/index.ts';
import { startVault } from '../test/harness/vault.ts';
import { longestTurnOf } from './longest-turn.ts';
import { median } from './measure.ts';

const DAY_MS = 86_400_000;
const TEAMS = 2_000;
const ROUNDS = 5;

const { values } = parseArgs({ options: { secrets: { type: 'string', default: '1000000' } } });
const secrets = Number(values.secrets);
const say = (text: string) => process.stdout.write(`${text}\n`);

await using v = await startVault();
const barrier = v.barrier();
invariant(barrier !== undefined, 'The vault is open');
using storage = openStorageView({ view: v.store.view(), barrier });
const mount = mountAt(storage, ROOT_NAMESPACE, 'secret/a')?.mount;
invariant(mount !== undefined, 'The mount is there');

const nowMs = v.clock.wallMs();
const [facts, names] = [new FactTable(), new NameIndex()];
const key = facts.mountKey(hex(mount.uuid));
for (let team = 0; team < TEAMS; team++)
  for (let at = team; at < secrets; at += TEAMS) {
    const path = `team-${team}/prod/db-${at}`;
    const changedAtMs = nowMs - ((at * 7_919) % 1_000_000) * (DAY_MS / 1_000);
    const endsAtMs = at % 10 === 0 ? nowMs + (1 + (at % 300)) * DAY_MS : 0;
    const known = { createdAtMs: changedAtMs, changedAtMs, endsAtMs, isOwned: at % 2 === 0 };
    names.put(path, {}, facts.put(key, path, known));
  }

const all = 'path "secret/metadata/*" { capabilities = ["list", "read"] }';
const half = Array.from({ length: TEAMS / 2 }, (_, at) =>
  all.replace('/*', `/team-${at * 2}/*`),
).join('\n');
const anything: SecretQuery = {
  below: '',
  after: '',
  limit: 100,
  order: 'problems',
  direct: false,
  onlyFolders: false,
  deleted: false,
  unowned: false,
  olderThanMs: 0,
  unreadForMs: 0,
  endsWithinMs: 0,
};
const questions: Readonly<Record<string, Partial<SecretQuery>>> = {
  'by problems': {},
  'by end': { order: 'end' },
  'by latest change': { order: 'newest' },
  'a folder': { order: 'path', direct: true, below: 'secret/team-1/prod/' },
  'the folder above all': { order: 'path', direct: true, below: 'secret/' },
  'without an owner': { unowned: true },
  'none that is so old': { olderThanMs: 9_000 * DAY_MS },
};
const parts = {
  pace: { names: { facts, of: () => names } },
  engines: [kvEngine()],
  noted: new Set(['kv']),
} as unknown as Parameters<typeof chooseSecrets>[0];
for (const [who, policy] of Object.entries({ all, half }))
  for (const [what, asked] of Object.entries(questions)) {
    const namespace = { uuid: ROOT_NAMESPACE, path: '' };
    const caller = { acl: Acl.of([parsePolicy(policy)]), namespace };
    const context = { caller, namespace, storage, nowMs, signal: new AbortController().signal };
    const used: number[] = [];
    const held: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const before = process.cpuUsage();
      const { longestMs } = await longestTurnOf(() =>
        chooseSecrets(
          parts,
          context as unknown as Parameters<typeof chooseSecrets>[1],
          { ...anything, ...asked },
          { nowMs, readsKnownSinceMs: nowMs - 200 * DAY_MS },
        ),
      );
      used.push(process.cpuUsage(before).user / 1_000);
      held.push(longestMs);
    }
    say(
      `who may list ${who}, ${what}: ${median(used).toFixed(0)} ms of processor time, at first ${used[0]?.toFixed(0)}; the event loop was held for ${median(held).toFixed(1)} ms, ${Math.max(...held).toFixed(1)} at most`,
    );
  }
process.exit();
