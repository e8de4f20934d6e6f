/**
 * Exports into a running vault, one namespace after the other. It reads what the target is and has (`target.ts`,
 * `access.ts`), compares each item with it (`plan.ts`), decides what is safe (`rules.ts`), and only then writes
 * (`apply.ts`).
 */

import { requireResponse, type VaultHttp } from '../../../../client/vault-http/index.ts';
import {
  invalidRequest,
  type Payload,
  rethrowUnless,
  StrongroomError,
} from '../../../../lib/index.ts';
import { amongMounts } from '../../../../vault/index.ts';
import { isItemFailure } from '../../item-failure.ts';
import { quotaCollections } from '../../settings/collections.ts';
import type { Mounted } from '../../settings/mounts.ts';
import { bodyOf, dataOf } from '../../source-vault.ts';
import { builtIn } from '../exported-collections.ts';
import { ExportedNamespace, type ExportOptions, mountPath } from '../exported-namespace.ts';
import { reportLeft, reportMeanings } from '../left-behind.ts';
import { Access } from './access.ts';
import { apply } from './apply.ts';
import { namespaceItem, planMounts } from './mount-items.ts';
import { type Content, ownContents } from './own-contents.ts';
import { different, type Item, MISSING, Plan, text } from './plan.ts';
import { planMethod, planOwnAccess } from './plan-access.ts';
import { planEngine } from './plan-engine.ts';
import { reaches } from './policy-reach.ts';
import { ALL_POLICIES, Rules, whyWithoutFactor } from './rules.ts';
import { planCollection, type Setting, settingItem } from './settings-items.ts';
import { Sides } from './sides.ts';
import { type Reader, Target, unlessRejected } from './target.ts';

interface VaultOptions extends ExportOptions {
  readonly target: VaultHttp;
  /** The namespace of the target that receives the export. It must exist. */
  readonly targetNamespace: string;
  readonly isVerifying: boolean;
  readonly overwrites: boolean;
  /** The policies whose holders may gain access. */
  readonly accepted: ReadonlySet<string>;
}

interface Run extends VaultOptions {
  /** The accessor of the token that writes into the target. */
  readonly exporter: string;
}

/** Copies into a running Vault, OpenBao or Strongroom, or compares with it. It can be repeated. */
export async function exportToVault(options: VaultOptions): Promise<void> {
  const source = ExportedNamespace.top(options);
  const target = await Target.open(options.target, options.targetNamespace, options.signal);
  const id = await source.source.clusterId();
  const isSameCluster = id !== undefined && id === target.server.clusterId;
  if (isSameCluster && target.namespace === source.source.namespace)
    throw invalidRequest('Cannot export a vault into itself: both addresses belong to one cluster');
  const exporter = text((await target.read('auth/token/lookup-self'))?.['accessor']);
  const run = { ...options, exporter };
  const above = await rulesAbove(run, source, target);
  await exportNamespace(run, new Plan(source, target, run.overwrites), above);
}

async function exportNamespace(run: Run, plan: Plan, above: Rules | undefined): Promise<void> {
  const { source, target } = plan;
  const sides = await readSides(run, plan);
  const inner = await source.innerNames();
  const mounts = await planAll(plan, sides, inner);
  const own = run.isVerifying ? [] : await reachedContents(plan, sides);
  const findMount = amongMounts(
    mounts.map(({ at, isVersioned }) => ({ path: at, type: isVersioned ? 'kv' : '' })),
    inner,
  );
  const rules = new Rules({
    findMount,
    plan,
    sides,
    accepted: run.accepted,
    ownContents: own,
    above,
  });
  reportMissingFactors(plan, sides, mounts);
  if (run.isVerifying) {
    for (const step of plan.steps.values())
      plan.leave(step, step.item.obstacle ?? step.difference ?? MISSING);
  } else await apply(plan, rules);
  if (run.scope.folder === '') for (const mount of mounts) await reportLeft(source, 'vault', mount);
  if (source.isWhole) await reportLeft(source, 'vault');
  if (source.below === '') await reportMeanings(source);
  for (const name of inner)
    if ((await target.read(`sys/namespaces/${name}`)) !== undefined) {
      const inside = await Target.open(run.target, target.inside(name).namespace, run.signal);
      await exportNamespace(run, new Plan(source.inside(name), inside, run.overwrites), rules);
    }
}

/** @returns the mounts that are exported. */
async function planAll(
  plan: Plan,
  sides: Sides,
  inner: readonly string[],
): Promise<readonly Mounted[]> {
  const { source, target } = plan;
  const mounts = await planMounts(plan);
  if (source.isWhole) await planOwnAccess(plan, sides);
  for (const mount of mounts)
    await (mount.at.startsWith('auth/') ? planMethod(plan, sides, mount) : planEngine(plan, mount));
  for (const path of inner.map((name) => `sys/namespaces/${name}`))
    await plan.addOne('mount', path, () => namespaceItem(plan, path));
  if (source.isWhole && source.source.namespace === '' && target.namespace === '')
    for (const quotas of quotaCollections)
      await planCollection(plan, 'dependent', builtIn('sys/quotas'), quotas, (setting) =>
        quotaItem(plan, sides, setting),
      );
  return mounts;
}

function quotaItem(plan: Plan, sides: Sides, setting: Setting): Item | undefined {
  const item = { ...settingItem(plan, setting), usedAt: [] };
  // This quota is built in, and protects only this product.
  if (item.path === 'sys/quotas/lease-count/default') return undefined;
  const isForNew = text(setting.settings['path'])
    .split('/')
    .map((_, last, parts) => parts.slice(0, last + 1).join('/'))
    .some((at) => plan.isNew(mountPath({ at })) || plan.isNew(`sys/namespaces/${at}`));
  if (isForNew || !sides.target.hasClients) return item;
  return {
    ...item,
    async compare() {
      const difference = await item.compare();
      return difference === MISSING
        ? different("it is missing there, and would limit the target's clients")
        : difference;
    },
  };
}

function hasLogins({ scope }: Run): boolean {
  return scope.mount === '' || scope.mount.startsWith('auth/');
}

/** A token for one engine may not see who holds the target's policies. Then each of them counts as an outsider's. */
async function readSides(run: Run, plan: Plan): Promise<Sides> {
  if (hasLogins(run)) return await readBothSides(run, plan);
  const policies = new Access(plan.target);
  if (!run.isVerifying && !run.accepted.has(ALL_POLICIES)) {
    const sides = await readBothSides(run, plan).catch((error: unknown) => {
      rethrowUnless(error, ['request.invalid']);
    });
    if (sides) return sides;
    await policies
      .readPolicies()
      .catch(
        cannotCheck('target', `. --accept-policy '${ALL_POLICIES}' exports without the check`),
      );
  }
  return new Sides(new Access(readerOf(plan.source)), policies);
}

async function readBothSides(run: Run, { source, target }: Plan): Promise<Sides> {
  const inTarget = await targetAccess(run, target).catch(cannotCheck('target'));
  const read = async () => {
    const access = new Access(readerOf(source));
    await access.readCeilings();
    await access.read((at) => source.isWhole || at === run.scope.mount || inTarget.methods.has(at));
    return access;
  };
  return new Sides(await read().catch(cannotCheck('source')), inTarget);
}

async function targetAccess(run: Run, target: Target): Promise<Access> {
  const access = new Access(target);
  await access.read();
  if (!run.isVerifying) await access.readTokens(target, run.exporter);
  return access;
}

/** The rules for the target's namespaces above the receiving one. Their clients are all outsiders. */
async function rulesAbove(
  run: Run,
  source: ExportedNamespace,
  inner: Target,
): Promise<Rules | undefined> {
  if (inner.namespace === '') return undefined;
  const target = inner.at(inner.namespace.split('/').slice(0, -1).join('/'));
  const policies = new Access(target);
  const access =
    (await targetAccess(run, target).catch(unlessRejected)) ??
    (await policies.readPolicies().then(() => policies, unlessRejected));
  if (access === undefined) {
    source.warn(
      '',
      `not checked: who has access from above the target's namespace "${inner.namespace}", because the token may not read that`,
    );
    return undefined;
  }
  return new Rules({
    plan: new Plan(source, target, false),
    sides: new Sides(new Access(readerOf(source)), access),
    accepted: run.accepted,
    findMount: () => undefined,
    ownContents: [],
    above: await rulesAbove(run, source, target),
  });
}

/** The target's own contents that a policy of the source reaches, if the plan gives anybody access. */
async function reachedContents(plan: Plan, sides: Sides): Promise<readonly Content[]> {
  if (![...plan.steps.keys()].some((key) => sides.source.entries.has(key))) return [];
  const policies = [...sides.source.rules.values()];
  const wants = (paths: readonly string[]) => policies.some((rules) => reaches(rules, paths));
  const reached: Content[] = [];
  for await (const content of ownContents(plan, wants)) reached.push(content);
  return reached;
}

/** Reports the logins that the target already has, but without their second factor. */
function reportMissingFactors(plan: Plan, sides: Sides, mounts: readonly Mounted[]): void {
  for (const login of sides.source.ofKind('login')) {
    if (plan.steps.has(login.path) || !mounts.some(({ at }) => at === login.at)) continue;
    const reason = whyWithoutFactor(sides, login);
    if (reason !== undefined) plan.source.fault(login.path, reason.why, reason.next);
  }
}

function readerOf({ source }: ExportedNamespace): Reader {
  return {
    async read<Data>(path: string) {
      const response = await source.get(path);
      if (response.status === 404) return undefined;
      // A response that waits for an approval has no data, and must not count as a missing policy or entity.
      if (bodyOf<Payload>(response)['wrap_info'])
        throw invalidRequest(`reading ${path} needs an approval`);
      return dataOf<Data>(requireResponse(response, `Cannot read ${path}`));
    },
    async list(path) {
      const names: string[] = [];
      for await (const { name } of source.namesIfAny(path)) names.push(name);
      return names;
    },
  };
}

function cannotCheck(side: string, next = ''): (error: unknown) => never {
  return (cause) => {
    if (!isItemFailure(cause)) throw cause;
    throw new StrongroomError(
      'request.invalid',
      `Cannot check who has access to the ${side}, so this namespace is not exported: ${cause.message}${next}`,
      { cause },
    );
  };
}
