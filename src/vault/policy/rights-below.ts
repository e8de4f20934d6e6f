// Judges all paths in a folder at once. Only one rule decides a path, so examples of each rule and of each overlap of two
// rules stand for all paths.
import { inTurns } from '../../lib/index.ts';
import { deciding, examplesOf, limitsOf, overlap, withOverlaps } from './access-changes.ts';
import type { Acl } from './acl.ts';
import { allowable, type Capability, folderPath, isOfFolder } from './policy-rule.ts';

const EXAMPLES_PER_TURN = 100;

/** An item that gets another name, which may be any segment of a path but the first. */
export interface Renaming {
  readonly from: string;
  readonly to: string;
}

/** Whether the capabilities are allowed without limits at every path in a folder, which ends with "/". */
export async function allowsAllBelow(
  acl: Acl,
  folder: string,
  capabilities: readonly Capability[],
): Promise<boolean> {
  const isLimited = (rest: string) =>
    capabilities.some((one) => limitsOf(deciding(acl, folder + rest, one), one)?.length !== 0);
  return !(await someExample(acl, [folder], isLimited));
}

/** Whether the rules allow anything in the folder `to` that they refuse or limit at the same path in `from`. */
export function gainsBelow(acl: Acl, from: string, to: string, item?: Renaming): Promise<boolean> {
  return someExample(acl, [from, to], (rest) => {
    if (item === undefined) return gains(acl, from + rest, to + rest);
    const segments = rest.split('/');
    const named = (at: number, name: string) => segments.with(at, name).join('/');
    return segments.some(
      (_, at) => at > 0 && gains(acl, from + named(at, item.from), to + named(at, item.to)),
    );
  });
}

function gains(acl: Acl, from: string, to: string): boolean {
  // A denial also applies to the other paths of a request.
  const isDenied = (path: string) =>
    deciding(acl, path, 'read').some((one) => one?.capabilities.has('deny'));
  if (isDenied(from) && !isDenied(to)) return true;
  return allowable.some((capability) => {
    const [before, after] = [from, to].map((path) =>
      limitsOf(
        deciding(acl, isOfFolder(capability) ? folderPath(path) : path, capability),
        capability,
      ),
    );
    return (
      after !== undefined &&
      before?.length !== 0 &&
      JSON.stringify(before) !== JSON.stringify(after)
    );
  });
}

async function someExample(
  acl: Acl,
  folders: readonly string[],
  test: (rest: string) => boolean,
): Promise<boolean> {
  if (acl.isRoot) return false;
  if (acl.refusesUnknown) return true;
  for await (const some of inTurns(examplesBelow(acl, folders), EXAMPLES_PER_TURN))
    if (some.some((rest) => rest !== undefined && test(rest))) return true;
  return false;
}

function* examplesBelow({ sides }: Acl, folders: readonly string[]): Generator<string | undefined> {
  const rules = sides.flatMap(({ acl }) => acl.grants.map(({ path }) => path.split('/')));
  const below = folders.flatMap((folder) =>
    rules.flatMap((rule) => overlap(`${folder}*`.split('/'), rule)?.slice(folder.length) ?? []),
  );
  const patterns = [...new Set(['*', ...below])];
  const depth = patterns.reduce((most, path) => Math.max(most, path.split('/').length), 0) + 1;
  for (const pattern of withOverlaps(patterns, patterns))
    yield* pattern === undefined ? [undefined] : examplesOf(pattern, depth);
}
