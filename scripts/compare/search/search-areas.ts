import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { inspect } from 'node:util';
import type { Area } from './area.ts';
import { declaredFields } from './declared-fields.ts';
import { differenceText, findingText, playText, verdictsText } from './report.ts';
import { type Limits, Search } from './search.ts';
import { startOurs, startVault } from './servers.ts';
import { Side } from './side.ts';

interface Plan extends Limits {
  readonly showsAll: boolean;
  /** A case as JSON, or a file with it. */
  readonly replay: string | undefined;
}

const AREAS = new URL('../areas/', import.meta.url);
const print = (text: string) => process.stdout.write(text);

export function areaNames(): string[] {
  return readdirSync(AREAS)
    .map((name) => name.replace(/\.ts$/, ''))
    .sort();
}

export async function loadArea(name: string): Promise<Area> {
  const file = new URL(`${name}.ts`, AREAS);
  const module: { area: Area } = await import(
    (existsSync(file) ? file : new URL(`${name}/index.ts`, AREAS)).href
  );
  return module.area;
}

/** Searches the areas one after the other, and prints what it finds. Returns whether every difference has a reason. */
export async function searchAreas(names: readonly string[], plan: Plan): Promise<boolean> {
  let isClean = true;
  for (const name of names) {
    try {
      await using stack = new AsyncDisposableStack();
      const search = await startSearch(await loadArea(name), stack);
      const result =
        plan.replay === undefined ? searchArea(name, search, plan) : replay(search, plan.replay);
      if (!(await result)) isClean = false;
    } catch (error) {
      print(`${name}: seed ${plan.seed}, the search failed: ${inspect(error)}\n`);
      isClean = false;
    }
  }
  return isClean;
}

async function startSearch(area: Area, stack: AsyncDisposableStack): Promise<Search> {
  const startingOurs = startOurs(area.tls).then((server) => stack.use(server));
  const startingVault = startVault(area.tls).then((server) => stack.use(server));
  // If one fails, the other has to be on the stack before that is disposed.
  await Promise.allSettled([startingOurs, startingVault]);
  const ours = await startingOurs;
  const vault = await startingVault;
  const sides = { ours: new Side(ours, 'shared'), vault: new Side(vault, 'shared') };
  const game = await area.start({ stack, ...sides, fields: declaredFields(ours) });
  return new Search(area, game, ours, vault);
}

async function searchArea(name: string, search: Search, plan: Plan): Promise<boolean> {
  const startMs = Date.now();
  await search.explore(plan);
  const time = `${Math.round((Date.now() - startMs) / 1000)} s`;
  print(
    `${name}: seed ${plan.seed}, ${search.cases} cases, ${search.requests} requests in ${time}\n`,
  );
  print(verdictsText(search));
  const findings = [...(await search.auditFindings()), ...(await search.shrinkAll(plan.shrinkMs))];
  if (plan.showsAll)
    for (const [{ request }, count] of search.explained)
      print(`  deliberate, ${count} times: ${request}\n`);
  for (const finding of findings) print(findingText(name, finding));
  const unexplained = findings.filter(({ repeats }) => repeats).length;
  print(`${name}: ${unexplained} differences without a reason\n`);
  const hasAllowed = [...search.verdicts.values()].some(({ allowed }) => allowed > 0);
  if (!hasAllowed) print(`${name}: no request was allowed, so nothing was compared\n`);
  return unexplained === 0 && hasAllowed;
}

async function replay(search: Search, source: string): Promise<boolean> {
  const play = await search.play(
    JSON.parse(existsSync(source) ? readFileSync(source, 'utf8') : source),
  );
  print(playText(play));
  const reasons = play.differences.map((difference) => {
    const reason = search.reasonFor(difference, play.input);
    print(differenceText(difference, reason && ` (deliberate: ${reason.why})`));
    return reason;
  });
  return !reasons.includes(undefined);
}
