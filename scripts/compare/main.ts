// Sends the same requests to our server and to HashiCorp Vault, and shows where the responses differ.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootToken, startDevelopmentNode } from '../../test/harness/development-node.ts';
import {} from '../../test/harness/loopback-network.ts';
import {
  hasHashicorpVault,
  startHashicorpVault,
  VAULT_VERSIONS,
} from '../../test/harness/servers/hashicorp-vault.ts';
import { isInLoopbackNetwork, rerunInLoopbackNetwork } from '../loopback-only.ts';
import { readFlags, runScript, wrongFlag } from '../run-script.ts';
import { compareServers } from './compare-servers.ts';
import { knownStatuses } from './deliberate.ts';
import type { Side } from './play.ts';
import { lists, quickLists, vaultLists } from './requests/index.ts';
import { sideAt } from './side.ts';

const usage = `Usage: npm run compare -- [flags]

Sends the same requests to a new node and to each version of HashiCorp Vault, in a network that has only loopback.
Shows where statuses, fields, values, headers or the error texts that clients act on differ.

  --vault VERSION  only ${VAULT_VERSIONS.join(' or ')}
  --quick          only secrets, tokens and policies
  --only TEXT      only lists whose name contains it, such as "tokens"
  --all            also show the differences that have a reason
  --reference URL  a running server instead of Vault; its data is overwritten and deleted
  --ours URL       with --reference: a running node instead of a new one
  --elsewhere      allow these addresses to be those of other machines

REFERENCE_TOKEN and OURS_TOKEN are root tokens of running servers ("${rootToken}").
Exits with status 1 if a difference has no known reason.
`;

async function main(words: readonly string[]): Promise<number> {
  const flags = readFlags(words, {
    vault: { type: 'string' },
    quick: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
    all: { type: 'boolean', default: false },
    reference: { type: 'string' },
    ours: { type: 'string' },
    elsewhere: { type: 'boolean', default: false },
  });
  const offered = flags.reference === undefined ? vaultLists : lists;
  const chosen = (flags.quick ? quickLists : offered).filter(({ about }) =>
    about.includes(flags.only),
  );
  if (chosen.length === 0) throw wrongFlag(`No list has ${JSON.stringify(flags.only)} in its name`);
  const plan = { lists: chosen, showsAll: flags.all };
  if (flags.reference !== undefined) {
    const side = (url: string, token = rootToken) => sideAt(url, token, flags.elsewhere);
    const theirs = side(flags.reference, process.env['REFERENCE_TOKEN']);
    await using own = flags.ours === undefined ? await startOurs() : undefined;
    const ours = own ?? side(flags.ours ?? '', process.env['OURS_TOKEN']);
    const { unexplained } = await compareServers(theirs.address, ours, theirs, plan);
    return unexplained === 0 ? 0 : 1;
  }

  const versions = VAULT_VERSIONS.filter((version) => version === (flags.vault ?? version));
  if (versions.length === 0) throw wrongFlag(`--vault is ${VAULT_VERSIONS.join(' or ')}`);
  if (flags.ours !== undefined) throw wrongFlag('--ours needs --reference');
  if (!hasHashicorpVault)
    throw wrongFlag('Cannot start Vault: it needs micromamba and network namespaces');
  if (!isInLoopbackNetwork()) return await rerunInLoopbackNetwork();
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

async function startOurs(): Promise<Side & AsyncDisposable> {
  const home = mkdtempSync(join(tmpdir(), 'strongroom-compare-'));
  const noMetadata = { AWS_EC2_METADATA_DISABLED: 'true', METADATA_SERVER_DETECTION: 'none' };
  const node = await startDevelopmentNode(['dist/cli/main.js'], home, noMetadata);
  return {
    address: `http://${node.address}`,
    token: rootToken,
    async [Symbol.asyncDispose]() {
      await node[Symbol.asyncDispose]();
      rmSync(home, { recursive: true, force: true });
    },
  };
}

await runScript({ name: 'compare', usage, main });
