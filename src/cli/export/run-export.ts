import { VaultHttp } from '../../client/vault-http/index.ts';
import type { RequestOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { readRequiredLines, readSecretText } from '../input/secret-text.ts';
import {
  archiveOf,
  type ExportOptions,
  encrypterFor,
  exportToVault,
  Findings,
} from '../migration/index.ts';
import { renderTable, safeForTerminal } from '../output/table.ts';
import { newDestination, writeTo } from '../output/write-file.ts';
import { httpAddresses, resolveTarget } from '../requests/target.ts';

/** Few, because Vault also answers some invalid requests with a status that asks for a retry. */
const RETRIES = 2;
const PROGRESS_MS = 10_000;

type Destination = Pick<RequestOf<'export.askConsent'>, 'path' | 'to' | 'recipient' | 'newAddress'>;

export async function toArchive(cli: Cli, file: string, path = ''): Promise<number> {
  const recipients = cli.options.list('recipient');
  const encrypt = await encrypterFor(recipients);
  const out = newDestination(file);
  if (out.kind === 'standard-output' && cli.io.isTerminal)
    throw usageError('Cannot write an archive to a terminal: name a file, or use a pipe');
  const findings = await exporting(
    cli,
    { path, to: 'archive', recipient: recipients.join(' ') },
    async (options) => void (await writeTo(cli.io, out, archiveOf(options, encrypt))),
  );
  if (findings === undefined) return exitStatus.failedCheck;
  const text = reportOf(findings, 'The archive is written.');
  if (out.kind === 'file') cli.print({ document: documentOf(findings), table: () => text });
  else cli.io.err(text);
  return findings.faults === 0 ? exitStatus.ok : exitStatus.server;
}

export async function toVault(cli: Cli, url: string, path = ''): Promise<number> {
  const { io, options } = cli;
  if (!/^(?:https:\/\/[^@]+|http:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?\/?)$/.test(url))
    throw usageError('Invalid address: use https://HOST:PORT; http works only on this machine');
  const isVerifying = options.flag('verify');
  if (isVerifying && (options.flag('overwrite') || options.flag('with-keys')))
    throw usageError('Cannot combine --verify with --overwrite or --with-keys: it writes nothing');
  const ca = options.text('to-ca-cert');
  using target = new VaultHttp({
    addresses: [url],
    token: await readSecretText(
      io,
      options.text('to-token'),
      'token for the other vault',
      '--to-token',
    ),
    ca: ca === undefined ? undefined : readRequiredLines(ca),
    retriesMax: RETRIES,
  });
  const targetNamespace = trimmed(options.text('to-namespace') ?? '');
  const self = { path: 'auth/token/lookup-self', namespace: targetNamespace, retriesMax: 0 };
  const { status } = await target.send({ ...self, method: 'GET', signal: io.signal });
  if (status !== 200)
    throw usageError(
      `Cannot use the other vault (status ${status}): check the token and the namespace, and use the address of its active node`,
    );
  const overwrites = options.flag('overwrite');
  const accepted = new Set(options.list('accept-policy').map((name) => name.toLowerCase()));
  const findings = await exporting(cli, { path, to: 'vault', recipient: url }, (common) =>
    exportToVault({
      ...common,
      target,
      targetNamespace,
      isVerifying,
      overwrites,
      accepted,
    }),
  );
  if (findings === undefined) return exitStatus.failedCheck;
  const end = isVerifying
    ? 'The other vault has all that can be exported. Not compared: write-only secrets, and items that exist only there.'
    : 'The export is done. Check it with --verify.';
  cli.print({ document: documentOf(findings), table: () => reportOf(findings, end) });
  if (findings.faults === 0) return exitStatus.ok;
  return isVerifying ? exitStatus.failedCheck : exitStatus.server;
}

/** Asks the custodians. @returns the id of their consent; undefined after printing that it is still missing. */
export async function consentTo(cli: Cli, destination: Destination): Promise<string | undefined> {
  const { id, isGranted } = await cli.call('export.askConsent', destination);
  if (isGranted) return id;
  cli.io.err(
    `Nothing was exported, because the custodians have to consent first. Each of them runs\n\n    strongroom operator consent ${id} --identity FILE\n\nor the same with --one-share, if they hold their share as text. Then run this command again with the same token, within a day.\n`,
  );
  if (cli.format !== 'table') cli.printResponse({ consent: id });
  return undefined;
}

/** Prints how far the command is from time to time, only on a terminal. */
export function showProgress({ io }: Cli, text: () => string): Disposable {
  const print = () => io.err(`${safeForTerminal(text())}\n`);
  const timer = io.isTerminal ? setInterval(print, PROGRESS_MS) : undefined;
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

export function trimmed(path: string): string {
  return path.replace(/^\/+|\/+$/g, '');
}

/** Runs an export that reads item by item. @returns undefined if it waits for the custodians. */
async function exporting(
  cli: Cli,
  destination: Destination,
  work: (options: ExportOptions) => Promise<void>,
): Promise<Findings | undefined> {
  const { io, options } = cli;
  const consent = options.flag('with-keys') ? await consentTo(cli, destination) : undefined;
  if (options.flag('with-keys') && consent === undefined) return undefined;
  const scope = await cli.call('export.begin', destination);
  const own = resolveTarget(io, options);
  using source = new VaultHttp({
    addresses: httpAddresses(own),
    ca: own.ca,
    sni: own.serverName,
    token: own.token,
    // An export must not miss recent changes, whatever the operator allows for programs.
    consistency: own.consistency ?? { kind: 'linearizable' },
    timeoutMs: own.deadlineMs,
    retriesMax: RETRIES,
  });
  const findings = new Findings();
  using _ = showProgress(cli, () => {
    const { what = '', found = 0 } = findings.tallies.at(-1) ?? {};
    return `${what}: ${found} so far`;
  });
  const callsIn = (namespace: string) => cli.at(namespace);
  await work({ source, callsIn, scope, home: own.namespace, consent, findings, signal: io.signal });
  // The consent stays after a fault, so that the export can be repeated.
  if (consent !== undefined && findings.faults === 0)
    await cli.call('export.withdrawConsent', { id: consent });
  return findings;
}

function documentOf({ tallies, remarks, untold, faults }: Findings) {
  return { tallies: tallies.filter(({ found }) => found > 0), remarks, untold, faults };
}

function reportOf(findings: Findings, success: string): string {
  const { tallies, remarks, untold, faults } = documentOf(findings);
  const table = renderTable(
    ['What', 'Here', 'Exported', 'Same', 'Left'],
    tallies.map(({ what, found, brought, same, left }) =>
      [what, found, brought, same, left].map(String),
    ),
  );
  const section = (title: string, kind: 'left' | 'warning' | 'fault') => {
    const lines = remarks
      .filter(
        (remark) =>
          kind === (remark.isFault ? 'fault' : 'isWarning' in remark ? 'warning' : 'left'),
      )
      .map(
        ({ path, why, next }) =>
          `  ${safeForTerminal(`${path}: ${why}${next ? `; ${next}` : ''}`)}\n`,
      );
    return lines.length === 0 ? '' : `\n${title}\n${lines.join('')}`;
  };
  const more = untold === 0 ? '' : `... and ${untold} more\n`;
  const end = faults === 0 ? success : `Incomplete: ${faults} missing or different.`;
  return `${table}${section('Stays behind:', 'left')}${section('Check in the target:', 'warning')}${section('Missing or different:', 'fault')}${more}\n${end}\n`;
}
