import type { Random } from '../../src/lib/index.ts';
import { ABSENT } from './ledger.ts';
import type { Call } from './record-kinds.ts';
import { pick } from './search-run.ts';
import type { TrackedData } from './tracked-data.ts';

/** The targets of consistency rules: the cluster, or a mount that every seed has. */
const TARGETS = ['', 'secret', 'transit', 'auth/userpass'];
const STALENESS_MS = [0, 1_000, 3_600_000];
/** One limit passes during a fault, one when hours pass, and one never. */
const OUTAGE_MS = [0, 4_000, 3_600_000, 604_800_000];

interface Limits {
  readonly stalenessMs: number;
  readonly outageMs: number;
}

const nameOf = (mount: string) => `the consistency rule of ${mount || 'the cluster'}`;

/** Has the rules checked like records, because they return with a snapshot. */
export function trackRules(data: TrackedData): void {
  for (const mount of TARGETS) data.trackSetting(nameOf(mount), (call) => readRule(call, mount));
}

/** Sets random limits for the cluster or a mount. */
export async function setRule(
  call: Call,
  { ledger }: TrackedData,
  random: Random,
): Promise<string> {
  const mount = pick(random, ['', '', ...TARGETS]);
  const limits = { stalenessMs: pick(random, STALENESS_MS), outageMs: pick(random, OUTAGE_MS) };
  const acknowledge = ledger.write(nameOf(mount), ruleText(mount, limits));
  acknowledge((await call('consistency.set', { mount, ...limits })).revision);
  return `${nameOf(mount)} is ${ruleText(mount, limits)}`;
}

/** Removes the rule of a mount, or all rules. */
export async function resetRule(
  call: Call,
  { ledger }: TrackedData,
  random: Random,
): Promise<string> {
  const mount = pick(random, ['', ...TARGETS]);
  const writes = (mount === '' ? TARGETS : [mount]).map((one) => ledger.write(nameOf(one), ABSENT));
  const { revision } = await call('consistency.delete', { mount });
  for (const acknowledge of writes) acknowledge(revision);
  return `${nameOf(mount)} is reset`;
}

async function readRule(call: Call, mount: string): Promise<string> {
  const setting = await call('consistency.get', {});
  const rule = mount === '' ? setting : setting.mounts.find((one) => one.mount === mount);
  return rule === undefined ? ABSENT : ruleText(mount, rule);
}

function ruleText(mount: string, { stalenessMs, outageMs }: Limits): string {
  if (mount === '' && stalenessMs + outageMs === 0) return ABSENT;
  return `staleness ${stalenessMs} ms, outage ${outageMs} ms`;
}
