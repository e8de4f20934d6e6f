// Sends the same requests to our server and to HashiCorp Vault, and shows where the responses differ.
import { randomInt } from 'node:crypto';
import { unknownWord } from '../../src/lib/index.ts';
import { rootToken } from '../../test/harness/development-node.ts';
import {
  hasHashicorpVault,
  startHashicorpVault,
  VAULT_VERSIONS,
} from '../../test/harness/servers/hashicorp-vault.ts';
import { isInLoopbackNetwork, rerunInLoopbackNetwork } from '../loopback-only.ts';
import { readFlags, runScript, wrongFlag } from '../run-script.ts';
import { compareServers } from './compare-servers.ts';
import { knownStatuses } from './deliberate.ts';
import { lists, quickLists, vaultLists } from './requests/index.ts';
import { areaNames, searchAreas } from './search/search-areas.ts';
import { startOurs } from './search/servers.ts';
import { sideAt } from './side.ts';

const usage = `Usage: npm run compare -- [flags]

Sends the same requests to a new node and to HashiCorp Vault, in a network that has only loopback: first handwritten
requests, then generated ones. Exits with status 1 if a difference has no known reason.

  --all               also show the differences that have a reason

Only generated requests, against Vault ${VAULT_VERSIONS[0]}. The limits are for each area:
  --area NAMES        "all", or some of ${areaNames().join(',')}
  --seed N            by default a random one
  --requests N        stop after so many requests
  --seconds N         stop after this time (20, unless --requests is set)
  --shrink-seconds N  the time for shrinking all differences (20)
  --replay CASE       play one case, as JSON or in a file, and show all of it

Only handwritten requests:
  --handwritten       all of them
  --vault VERSION     only against ${VAULT_VERSIONS.join(' or ')}
  --quick             only secrets, tokens and policies
  --only TEXT         only lists whose name contains it, such as "tokens"
  --reference URL     a running server instead of Vault; its data is overwritten and deleted
  --ours URL          with --reference: a running node instead of a new one
  --elsewhere         allow these addresses to be those of other machines

REFERENCE_TOKEN and OURS_TOKEN are root tokens of running servers ("${rootToken}").
`;

const SEARCH_FLAGS = {
  area: { type: 'string' },
  seed: { type: 'string' },
  requests: { type: 'string' },
  seconds: { type: 'string' },
  'shrink-seconds': { type: 'string' },
  replay: { type: 'string' },
} as const;
const LIST_FLAGS = {
  handwritten: { type: 'boolean' },
  vault: { type: 'string' },
  quick: { type: 'boolean' },
  only: { type: 'string' },
  reference: { type: 'string' },
  ours: { type: 'string' },
  elsewhere: { type: 'boolean' },
} as const;
const FLAGS = { ...SEARCH_FLAGS, ...LIST_FLAGS, all: { type: 'boolean', default: false } } as const;
type Flags = ReturnType<typeof readFlags<typeof FLAGS>>;

async function main(words: readonly string[]): Promise<number> {
  const flags = readFlags(words, FLAGS);
  const searchFlag = Object.keys(SEARCH_FLAGS).find((name) => name in flags);
  const listFlag = Object.keys(LIST_FLAGS).find((name) => name in flags);
  if (searchFlag !== undefined && listFlag !== undefined)
    throw wrongFlag(
      `--${searchFlag} is for generated requests, and --${listFlag} for handwritten ones`,
    );
  if (flags.reference === undefined) {
    if (flags.ours !== undefined) throw wrongFlag('--ours needs --reference');
    if (!hasHashicorpVault)
      throw wrongFlag('Cannot start Vault: it needs micromamba and network namespaces');
    if (!isInLoopbackNetwork()) return await rerunInLoopbackNetwork();
  }
  const listStatus = searchFlag === undefined ? await compareLists(flags) : 0;
  const searchStatus = listFlag === undefined ? await search(flags) : 0;
  return Math.max(listStatus, searchStatus);
}

async function search(flags: Flags): Promise<number> {
  const { area = 'all', replay } = flags;
  const names = area === 'all' ? areaNames() : area.split(',');
  const unknown = names.find((name) => !areaNames().includes(name));
  if (unknown !== undefined) throw wrongFlag(unknownWord('area', unknown, areaNames()));
  if (replay !== undefined && names.length > 1) throw wrongFlag('--replay needs one --area');
  const count = (name: keyof typeof SEARCH_FLAGS, usual: number) => {
    if (!/^\d+$/.test(flags[name] ?? '0')) throw wrongFlag(`--${name} needs a whole number`);
    return Number(flags[name] ?? usual);
  };
  const isClean = await searchAreas(names, {
    seed: count('seed', randomInt(1_000_000)),
    requests: count('requests', Infinity),
    searchMs: count('seconds', flags.requests === undefined ? 20 : Infinity) * 1000,
    shrinkMs: count('shrink-seconds', 20) * 1000,
    showsAll: flags.all,
    replay,
  });
  return isClean ? 0 : 1;
}

async function compareLists(flags: Flags): Promise<number> {
  const offered = flags.reference === undefined ? vaultLists : lists;
  const chosen = (flags.quick ? quickLists : offered).filter(({ about }) =>
    about.includes(flags.only ?? ''),
  );
  if (chosen.length === 0) throw wrongFlag(`No list has ${JSON.stringify(flags.only)} in its name`);
  const plan = { lists: chosen, showsAll: flags.all };
  if (flags.reference !== undefined) {
    const side = (url: string, token = rootToken) => sideAt(url, token, flags.elsewhere === true);
    const theirs = side(flags.reference, process.env['REFERENCE_TOKEN']);
    await using own = flags.ours === undefined ? await startOurs() : undefined;
    const ours = own ?? side(flags.ours ?? '', process.env['OURS_TOKEN']);
    const { unexplained } = await compareServers(theirs.address, ours, theirs, plan);
    return unexplained === 0 ? 0 : 1;
  }

  const versions = VAULT_VERSIONS.filter((version) => version === (flags.vault ?? version));
  if (versions.length === 0) throw wrongFlag(`--vault is ${VAULT_VERSIONS.join(' or ')}`);
  const isWhole = chosen.length === vaultLists.length && flags.vault === undefined;
  const stale = new Set(isWhole ? knownStatuses.keys() : []);
  let unexplained = 0;
  for (const version of versions) {
    await using vault = await startHashicorpVault({ version });
    await using ours = await startOurs();
    const theirs = { address: vault.url, token: vault.token };
    const result = await compareServers(`Vault ${version}`, ours, theirs, plan);
    unexplained += result.unexplained;
    for (const line of result.statuses) stale.delete(line);
  }
  for (const line of stale) process.stdout.write(`In statuses.txt, but not seen: ${line}\n`);
  return unexplained + stale.size === 0 ? 0 : 1;
}

await runScript({ name: 'compare', usage, main });
