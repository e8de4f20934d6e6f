import { join } from 'node:path';
import type { messages } from '../../../src/lib/wire/index.ts';
import { pick, Violation } from '../search-run.ts';
import { applicationTypes } from './applications.ts';
import {
  type Application,
  failureOf,
  type Holding,
  isWithin,
  pathOf,
  type World,
} from './world.ts';

export const NOTHING_FITS = 'Nothing fits';

interface SlipMove {
  readonly name: string;
  readonly weight: number;
  /** May throw, because an earlier move may have removed what it needs. */
  readonly play: (world: World) => Promise<unknown>;
}

export const slipMoves: readonly SlipMove[] = [
  { name: 'new-application', weight: 2, play: newApplication },
  { name: 'revoke', weight: 5, play: revoke },
  { name: 'save', weight: 3, play: save },
  { name: 'delete-mount', weight: 2, play: (world) => disable(world, 'secrets') },
  { name: 'delete-auth', weight: 1, play: (world) => disable(world, 'auth') },
  { name: 'delete-namespace', weight: 1, play: deleteNamespace },
  {
    name: 'delete-key',
    weight: 3,
    play: (world) =>
      oneOf(
        world,
        world.applications.flatMap(({ deleteKey }) => deleteKey ?? []),
      )(),
  },
  { name: 'undelete', weight: 3, play: (world) => followAdvice(world, 'undelete') },
  { name: 'purge', weight: 2, play: purge },
  { name: 'restore-item', weight: 3, play: restoreItem },
  { name: 'restore-plain', weight: 2, play: (world) => restore(world, '--no-carry-forward --yes') },
  { name: 'restore-carrying', weight: 2, play: (world) => restore(world, '--yes') },
  { name: 'carry-forward', weight: 1, play: (world) => followAdvice(world, 'carry-forward') },
  { name: 'take-back', weight: 1, play: takeBack },
  { name: 'rotate-and-crash', weight: 1, play: rotateAndCrash },
];

const isAuth = ({ type }: Application) => type === 'userpass' || type === 'approle';

function oneOf<T>({ random }: World, candidates: readonly T[]): T {
  if (candidates.length === 0) throw new Error(NOTHING_FITS);
  return pick(random, candidates);
}

export async function addApplication(
  world: World,
  type: keyof typeof applicationTypes,
  namespace: string,
): Promise<void> {
  const application = await applicationTypes[type](world, {
    namespace,
    mount: world.newName(type),
  });
  world.applications.push(application);
  await application.use();
}

async function newApplication(world: World): Promise<void> {
  const path = world.newName('team');
  const namespace = oneOf(world, [path, oneOf(world, world.applications).namespace]);
  if (namespace === path) await world.call('namespace.create', { path });
  await addApplication(
    world,
    oneOf(world, ['transit', 'transit', 'database', 'userpass'] as const),
    namespace,
  );
}

export async function save({ cluster, operator, snapshots, applications }: World): Promise<void> {
  const file = join(cluster.folder, `${snapshots.length + 1}.snapshot`);
  await operator.run(`operator snapshot save ${file}`);
  snapshots.push({ file, applications: applications.length });
}

async function revoke(world: World): Promise<void> {
  const holding = oneOf(
    world,
    world.holdings.filter(({ state }) => state === 'issued'),
  );
  // The vault cannot revoke a credential that a restore has taken from it.
  await holding.lookUp?.();
  await holding.probe();
  await holding.revoke?.();
  holding.state = 'revoked';
  world.note(`${holding.what} at ${holding.path} is revoked`);
}

function disable(world: World, kind: 'secrets' | 'auth'): Promise<void> {
  const { namespace, mount } = oneOf(
    world,
    world.applications.filter((one) => isAuth(one) === (kind === 'auth')),
  );
  const path = pathOf(namespace, kind === 'auth' ? kind : '', mount);
  return deletePath(world, path, () =>
    world.operator.run(`${kind} disable ${mount} --yes`, namespace),
  );
}

function deleteNamespace(world: World): Promise<void> {
  const { namespace } = oneOf(
    world,
    world.applications.filter((one) => one.namespace !== ''),
  );
  return deletePath(world, namespace, () =>
    world.operator.run(`namespace delete ${namespace} --yes`),
  );
}

/** Runs a deletion, which revokes the tokens and leases that the vault knows at the path. */
async function deletePath(world: World, path: string, command: () => Promise<void>): Promise<void> {
  const ended: Holding[] = [];
  for (const one of world.holdings) {
    if (one.state !== 'issued' || one.lookUp === undefined || !isWithin(one.path, path)) continue;
    if ((await failureOf(one.lookUp)) === undefined) ended.push(one);
  }
  await command();
  for (const one of ended) one.state = 'revoked';
}

function followAdvice(world: World, word: string): Promise<void> {
  const { advice } = world.operator;
  const line = oneOf(
    world,
    advice.filter((one) => one.includes(word)),
  );
  advice.splice(advice.indexOf(line), 1);
  return world.operator.run(line);
}

/** The deleted items of all namespaces that serve, the latest first, without replaced states. */
export async function deletedItems({ call, applications, operator }: World) {
  const found: messages.DeletedItem[] = [];
  for (const namespace of new Set(applications.flatMap((one) => operator.namesOf(one.namespace))))
    await failureOf(async () =>
      found.push(...(await call('deleted.list', {}, { namespace })).items),
    );
  return found.filter(({ type }) => type !== 'state').sort((a, b) => b.deletedAtMs - a.deletedAtMs);
}

/** Spares the engines for databases and KMIP, whose clients would otherwise have nothing left to check. */
async function purge(world: World): Promise<void> {
  const spared = world.applications
    .filter(({ type }) => type === 'database' || type === 'kmip')
    .map(({ namespace, mount }) => pathOf(namespace, mount));
  const items = (await deletedItems(world)).map((item) => ({
    ...item,
    path: pathOf(item.namespace, item.path).replaceAll(/-restored(-\d+)?/g, ''),
  }));
  const { id, namespace, path } = oneOf(
    world,
    items.filter((item) => !spared.some((one) => isWithin(one, item.path))),
  );
  await world.operator.run(`deleted purge ${id} --yes`, namespace);
  world.note(`${path} is purged`);
  for (const one of world.holdings)
    if (isWithin(one.path, path) && one.lookUp === undefined) one.state = 'purged';
}

function restoreItem(world: World): Promise<void> {
  const { file, applications } = oneOf(world, world.snapshots);
  const application = oneOf(world, world.applications.slice(0, applications));
  const { namespace, mount, keys = [] } = application;
  const from = `--from ${file} --yes`;
  if (namespace !== '' && world.random.below(3) === 0)
    return world.operator.run(`restore namespace ${namespace} ${from}`);
  const items = [
    `${isAuth(application) ? 'auth' : 'mount'} ${mount}`,
    ...keys.map((key) => `key ${mount}/${key}`),
  ];
  return world.operator.run(`restore ${oneOf(world, items)} ${from}`, namespace);
}

function restore(world: World, flags: string): Promise<void> {
  return replaceState(world, `restore ${oneOf(world, world.snapshots).file} ${flags}`);
}

async function takeBack(world: World): Promise<void> {
  const { states } = await world.call('cluster.replacedStates', {});
  await replaceState(world, `take-back ${oneOf(world, states).id} --yes`);
}

/** No earlier move is a reason to refuse a whole restore. */
async function replaceState({ operator }: World, words: string): Promise<void> {
  const failure = await failureOf(() => operator.run(`operator snapshot ${words}`));
  if (failure !== undefined) throw new Violation(failure);
}

/** Leaves deleted items and replaced states under older keys, and nothing of them in a node's memory. */
async function rotateAndCrash(world: World): Promise<void> {
  const { call, cluster } = world;
  await call(oneOf(world, ['seal.rotateKeyring', 'seal.rotateRoot'] as const), {});
  await Promise.all(cluster.nodes.map((node) => node.stop('SIGKILL')));
  await Promise.all(cluster.nodes.map((node) => node.start()));
  await cluster.untilSettled();
}
