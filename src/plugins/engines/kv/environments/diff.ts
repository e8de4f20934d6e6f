import { inTurns, invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import { defineOperation, type ReadContext } from '../../../../vault/index.ts';
import { compareSecret } from './compare-secret.ts';
import {
  byText,
  type Environment,
  environmentAt,
  isFolder,
  namesIn,
  nothingThere,
  requireComparable,
  rowCounter,
  SECRETS_A_TURN,
  secretsIn,
} from './environment.ts';
import { diffRequest, diffResponse, ENVIRONMENTS_MAX } from './messages.ts';

/** Compares secrets across environments. It needs no rule of its own, because it shows only what the caller may see. */
export const diff = defineOperation({
  name: 'kv.diff',
  summary: 'Compares the fields of secrets or folders, without showing values',
  pathTemplate: 'sys/kv/diff',
  capability: 'none',
  http: { isPosted: true },
  request: diffRequest,
  response: diffResponse,
  run: {
    kind: 'read',
    async handle(c, { paths, ...rules }) {
      const environments = await environmentsOf(c, paths);
      requireComparable(environments);
      const listings = [];
      for (const environment of environments) listings.push(await secretsIn(c, environment));
      const names = [...new Set(listings.flatMap((listing) => listing.names))].sort(byText);
      const unlisted = listings.flatMap((listing) => listing.unlisted);
      const count = rowCounter(environments.length);
      count(unlisted.map((name) => ({ name })));
      const secrets = [];
      let complete = unlisted.length === 0;
      for await (const some of inTurns(names, SECRETS_A_TURN)) {
        c.signal.throwIfAborted();
        for (const name of some) {
          const compared = await compareSecret(c, environments, name, rules);
          if (compared === undefined) continue;
          const { isComplete, ...secret } = compared;
          count([secret, ...secret.fields]);
          secrets.push(secret);
          complete &&= isComplete;
        }
      }
      // Otherwise two misspelled paths would count as the same.
      if (secrets.length === 0 && complete) throw nothingThere();
      const differs = secrets.some(({ result }) => result === 'missing' || result === 'different');
      return {
        paths: environments.map(({ whole }) => whole),
        secrets,
        unlisted,
        differs,
        complete,
      };
    },
  },
});

async function environmentsOf(
  c: ReadContext,
  paths: readonly string[],
): Promise<readonly Environment[]> {
  const named = paths.map((path) => environmentAt(c, path));
  if (named.length > 1) return named;
  const [parent] = named;
  if (parent === undefined || !isFolder(parent))
    throw invalidRequest(
      'Nothing to compare: name two paths or more, or a folder with a final "/"',
    );
  const names = (await namesIn(c, parent))?.names;
  if (names === undefined) {
    throw new StrongroomError(
      'auth.permission-denied',
      'Cannot find the environments: this token may not list the folder; name each of them instead',
      { details: { because: 'no-rule' } },
    );
  }
  const folders = names.filter((name) => name.endsWith('/'));
  const found = folders.length > 1 ? folders : names.filter((name) => !name.endsWith('/'));
  if (found.length < 2 || found.length > ENVIRONMENTS_MAX) {
    throw invalidRequest(
      `Cannot find the environments: the folder must contain 2 to ${ENVIRONMENTS_MAX} folders or secrets; name each of them instead`,
    );
  }
  return found
    .toSorted((a, b) => stageOf(a) - stageOf(b))
    .map((name) => ({ ...parent, whole: parent.whole + name, path: parent.path + name }));
}

/** Orders environments by their usual names, as a change passes through them. */
function stageOf(name: string): number {
  if (/^(?:local|dev)/i.test(name)) return 0;
  if (/^(?:sta?g|pre|uat)/i.test(name)) return 2;
  return /^(?:pro?d|live)/i.test(name) ? 3 : 1;
}
