import { sleep } from '../../../src/lib/index.ts';
import { machineClock } from '../../environments/machine-clock.ts';
import { Violation } from '../search-run.ts';
import { deletedItems } from './slip-moves.ts';
import { failureOf, type World } from './world.ts';

/** One repair can uncover the next: a replaced state has a deleted namespace with a deleted mount with a deleted key. */
const PASSES_MAX = 6;
/** The leader retries failed revocations and rotations after growing pauses. */
const SETTLE_MS = 90_000;
const LOOK_MS = 500;

/** Repairs as the product advises, and checks everything that clients hold. @throws Violation */
export async function checkEnd(world: World): Promise<void> {
  await repair(world);
  for (const { what, path, state, probe } of world.holdings) {
    if (state !== 'needed' && state !== 'revoked') continue;
    await untilSound(world, async () => {
      const failure = await failureOf(probe);
      if (state === 'needed') return failure && `${what} at ${path} is lost: ${failure}`;
      return failure === undefined ? `${what} at ${path} was revoked, but works` : undefined;
    });
  }
  await requireNoAccounts(world);
}

async function repair(world: World): Promise<void> {
  const { operator } = world;
  for (let pass = 0; ; pass++) {
    // Advice may be outdated, because a later move has done the same.
    for (const line of operator.advice.splice(0).reverse())
      await failureOf(() => operator.run(line));
    // A KMIP client's deletion prints nothing, and a restore brings deleted items back.
    const items = await deletedItems(world);
    for (const { id, namespace, path } of items) {
      const failure = await failureOf(() => operator.run(`deleted undelete ${id}`, namespace));
      if (failure?.includes('--as') !== true) continue;
      const name = world.newName(`${path.split('/').at(-1)}-restored`);
      await failureOf(() => operator.run(`deleted undelete ${id} --as ${name}`, namespace));
    }
    const left =
      (await operator.consultDoctor()) || items.map(({ path }) => `${path} is deleted`).join();
    if (left === '') return;
    if (pass === PASSES_MAX)
      throw new Violation(`The advised commands do not repair this: ${left}`);
  }
}

/** Brief leases must expire by themselves. The others are revoked, which shows whether the vault still knows them. */
async function requireNoAccounts(world: World): Promise<void> {
  const { operator, database, applications } = world;
  for (const { namespace, mount } of applications.filter(({ type }) => type === 'database'))
    for (const within of operator.namesOf(namespace))
      for (const name of operator.namesOf(mount))
        await failureOf(() =>
          operator.run(`write sys/leases/revoke-prefix/${name}/creds/lasting sync=true`, within),
        );
  await untilSound(world, async () => {
    const rows = await database.query("SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'");
    return rows.length === 0 ? undefined : `Accounts outlast their leases: ${JSON.stringify(rows)}`;
  });
}

async function untilSound(
  { signal }: World,
  findFault: () => Promise<string | undefined>,
): Promise<void> {
  const deadlineMs = machineClock.monotonicMs() + SETTLE_MS;
  for (let fault = await findFault(); fault !== undefined; fault = await findFault()) {
    signal.throwIfAborted();
    if (machineClock.monotonicMs() > deadlineMs) throw new Violation(fault);
    await sleep(machineClock, LOOK_MS, signal);
  }
}
