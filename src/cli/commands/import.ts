import { isTrue, StrongroomError } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { isYes } from '../input/is-yes.ts';
import { readRequiredLines, readSecretText } from '../input/secret-text.ts';
import type { ImportOptions, ImportOutcome, Proof, Tally } from '../migration/index.ts';
import { Progress } from '../output/progress.ts';
import { renderTable } from '../output/table.ts';
import { httpAddresses, resolveTarget } from '../requests/target.ts';
import { remarksOf } from './import-remarks.ts';
import { cutOver, importFromSnapshot, missingOf } from './import-snapshot.ts';

const AT_ONCE = '32';
/** Maximum number of connections to the source vault. Each secret in progress reads several versions at once. */
const SOCKETS_MAX = 128;
/** Retries of a request to the source vault, which may pause while its leader changes. */
const RETRIES = 5;
const NEEDS_ROOT = 'it needs a root token, because a snapshot can contain tokens with any policy';

export const importCommands: CommandTable = {
  import: { about: 'import the data of another vault' },
  'import vault': {
    about: 'import from a running Vault or OpenBao; repeat it until you switch over',
    noPolicy:
      'it needs to write everything that it imports: use a token with the policy "root" that expires after the migration',
    flags: {
      '--from <url>': 'the old vault (VAULT_ADDR)',
      '--from-token <source>':
        '@FILE or "-" with a token for it (VAULT_TOKEN; otherwise prompted for)',
      '--from-namespace <path>': 'its namespace (VAULT_NAMESPACE)',
      '--from-ca-cert <file>': 'its CA (VAULT_CACERT)',
      '--plan': 'only show what would be imported, and what has to be done manually',
      '--verify': 'only verify that both vaults have the same data',
      '--only <path...>': flag.text(
        'only these engines or methods, such as secret or auth/approle',
        { needsItems: true },
      ),
      '--overwrite': 'also overwrite what was changed here after it was imported',
      '--delete': 'also delete imported data that has been deleted in the old vault',
      '--rate <count>': flag.count('maximum number of requests per second to the old vault'),
      '--at-once <count>': flag.count('number of parallel requests', { preset: AT_ONCE }),
      '--yes': "don't ask for confirmation",
    },
    run: importFromVault,
  },
  'import snapshot': {
    about:
      'import a Raft snapshot of OpenBao or Vault, with its keys, passwords, tokens and leases',
    noPolicy: NEEDS_ROOT,
    args: { '<file>': 'the file of "operator raft snapshot save"' },
    flags: {
      '--check': 'change nothing, and list what would be imported and what would not',
      '--shares <source>':
        '"-" or @FILE with its unseal shares, one on each line (otherwise prompted for)',
      '--seal <file>': 'with auto-unseal: a file that describes its HSM or key service',
      '--overwrite': 'also replace what was created or changed here',
      '--without-seal-wrap': 'do not wrap the mounts that have seal_wrap, which needs an HSM',
      '--report <file>': 'write everything that is left out to this file, as lines of JSON',
    },
    run: importFromSnapshot,
  },
  'import status': {
    about: 'show how far the move from a snapshot is',
    operation: 'import.status',
    print(cli, document) {
      const rows = (['phase', 'source', 'index', 'faults'] as const).map((key) => [
        key,
        `${document[key]}`,
      ]);
      cli.print({
        document,
        table: () => renderTable(['Key', 'Value'], rows) + missingOf(document),
      });
    },
  },
  'import cut-over': {
    about: 'end the move from a snapshot: rotate and revoke at other servers from now on',
    noPolicy: NEEDS_ROOT,
    flags: {
      '--yes': "confirm; this can't be undone",
      '--accept-missing': 'cut over although the last import has left something out',
    },
    run: cutOver,
  },
};

async function importFromVault(cli: Cli): Promise<number> {
  const { io, options } = cli;
  const [isPlan, isProof] = [options.flag('plan'), options.flag('verify')];
  if (isPlan && isProof) throw usageError('Choose one of --plan and --verify');
  const [perSecondMax, atOnceMax = 0] = [options.number('rate'), options.number('at-once')];
  if (perSecondMax === 0 || atOnceMax === 0)
    throw usageError('--rate and --at-once must be at least 1');
  const { namespace, ...target } = resolveTarget(io, options);
  const [{ importVault }, { VaultHttp }] = await Promise.all([
    import('../migration/index.ts'),
    import('../../client/vault-http/index.ts'),
  ]);
  const [from, to] = [
    await sourceOf(cli),
    {
      addresses: httpAddresses(target),
      ca: target.ca,
      sni: target.serverName,
      token: target.token,
      consistency: target.consistency ?? ({ kind: 'linearizable' } as const),
      timeoutMs: target.deadlineMs,
    },
  ];
  // Both vaults are checked without retries first, so that a wrong address is reported at once.
  for (const one of [from, to]) {
    using once = new VaultHttp(one);
    try {
      await once.send({ method: 'GET', path: 'sys/seal-status', token: '', signal: io.signal });
    } catch (cause) {
      if (one === to || !(cause instanceof StrongroomError)) throw cause;
      const next =
        'check the address of the old vault (VAULT_ADDR, --from) and its CA (VAULT_CACERT)';
      throw new StrongroomError(cause.code, cause.message, { details: { next }, cause });
    }
  }
  using source = new VaultHttp({
    ...from,
    retriesMax: RETRIES,
    socketsMax: Math.min(SOCKETS_MAX, 2 * atOnceMax),
  });
  using cluster = new VaultHttp({ ...to, retriesMax: RETRIES });
  using progress = new Progress(cli);
  const run = (step: ImportOptions['step']) =>
    importVault({
      step,
      source,
      sourceNamespace: options.text('from-namespace') ?? sourceVariable(cli, 'NAMESPACE') ?? '',
      target: cluster,
      namespace,
      connect: (below) => io.connect({ ...target, namespace: below }),
      only: options.list('only'),
      overwrites: options.flag('overwrite'),
      deletes: options.flag('delete'),
      perSecondMax,
      atOnceMax,
      signal: io.signal,
      onBegin: (tally) => progress.show(() => `${tally.what}: ${tally.found} so far`),
    });
  if (isProof) return printProof(cli, await run('verify'));
  if (isPlan) {
    printPlan(cli, await run('plan'));
    return exitStatus.ok;
  }
  if (!options.flag('yes') && !(await isAgreed(cli, await run('plan')))) return exitStatus.ok;
  const copied = await run('copy');
  cli.print({ document: copied, table: () => tableOf(copied, 'Brought') });
  return copied.faults === 0 ? exitStatus.ok : exitStatus.server;
}

/** Returns the source vault's address and token, from its own flags and variables. */
async function sourceOf(cli: Cli) {
  const { io, options } = cli;
  const address = options.text('from') ?? sourceVariable(cli, 'ADDR');
  if (address === undefined)
    throw usageError(
      'The address of the old vault is required: set VAULT_ADDR, or use --from https://HOST:8200',
    );
  if (!/^(?:https?|unix):\/\//i.test(address))
    throw usageError(`Invalid address ${JSON.stringify(address)}: use https://HOST:PORT`);
  const tokenSource = options.text('from-token');
  const known = tokenSource === undefined ? sourceVariable(cli, 'TOKEN') : undefined;
  const file = (path: string | undefined) =>
    path === undefined ? undefined : readRequiredLines(path);
  return {
    addresses: [address],
    token: known ?? (await readSecretText(io, tokenSource, 'token for the old vault')),
    ca: file(options.text('from-ca-cert') ?? sourceVariable(cli, 'CACERT')),
    certificate: file(sourceVariable(cli, 'CLIENT_CERT')),
    privateKey: file(sourceVariable(cli, 'CLIENT_KEY')),
    serverName: sourceVariable(cli, 'TLS_SERVER_NAME'),
    skipsVerification: isTrue(sourceVariable(cli, 'SKIP_VERIFY')),
  };
}

/**
 * Reads a variable for the source vault. OpenBao's name takes precedence over Vault's, as in OpenBao's command line.
 */
function sourceVariable({ io }: Cli, name: string): string | undefined {
  return io.env[`BAO_${name}`]?.trim() || io.env[`VAULT_${name}`]?.trim() || undefined;
}

async function isAgreed(cli: Cli, plan: ImportOutcome): Promise<boolean> {
  const answer = cli.io.isTerminal
    ? await cli.io.ask(`${planOf(plan)}\nImport it? (yes/no) `)
    : undefined;
  if (answer !== undefined) return isYes(answer);
  printPlan(cli, plan);
  cli.io.err('Nothing was changed: add --yes to import\n');
  return false;
}

function printPlan(cli: Cli, plan: ImportOutcome): void {
  cli.print({ document: plan, table: () => planOf(plan) });
}

function planOf(plan: ImportOutcome): string {
  return tableOf(plan, 'To import');
}

function printProof(cli: Cli, outcome: ImportOutcome): number {
  cli.print({
    document: outcome,
    table: () => {
      const compared = outcome.proofs.filter((proof) => proof.compared > 0);
      const rows = renderTable(
        ['What', 'Compared', 'Different', 'Digest there', 'Digest here'],
        compared.map(rowOfProof),
      );
      const end =
        outcome.faults === 0
          ? 'Both vaults have the same data.\n'
          : `Differences: ${outcome.faults}. Run the import again, or see the reasons above.\n`;
      return `${rows}${remarksOf(outcome)}\n${end}`;
    },
  });
  return outcome.faults === 0 ? exitStatus.ok : exitStatus.failedCheck;
}

function rowOfProof({ what, compared, different, there, here }: Proof): readonly string[] {
  const short = (digest: string) => digest.slice(0, 16);
  return [what, `${compared}`, `${different}`, short(there), short(here)];
}

function tableOf(outcome: ImportOutcome, brought: string): string {
  const rows = outcome.tallies
    .filter(({ found }) => found > 0)
    .map((tally) => [
      tally.what,
      `${tally.found}`,
      broughtOf(tally),
      `${tally.same}`,
      `${tally.left}`,
    ]);
  return `${renderTable(['What', 'There', brought, 'Same', 'Left'], rows)}${remarksOf(outcome)}`;
}

/**
 * Formats the number of copied items. A plan prints a range, because it does not compare secrets that exist here
 * already.
 */
function broughtOf({ found, brought, same, left }: Tally): string {
  const most = found - same - left;
  return most > brought ? `${brought} to ${most}` : `${brought}`;
}
