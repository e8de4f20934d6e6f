import { setTimeout as pause } from 'node:timers/promises';
import { caText } from '../../../lib/index.ts';
import type { ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { renderSection, renderTable } from '../../output/table.ts';
import { timeText } from '../../output/times.ts';
import { resolveTarget } from '../../requests/target.ts';
import { explainBoxes, holderFlag, holdersOf } from './holders.ts';

const WAIT_MS = 60_000;
const POLL_MS = 500;
/** A repeated command continues the last compromise for this long, and for as long as that is unfinished. */
const SAME_COMPROMISE_MS = 86_400_000;

type Status = ResponseOf<'seal.getCompromise'>;
type List = ResponseOf<'compromise.list'>;

const NODE_ADVICE: Readonly<Record<string, string>> = {
  unreachable:
    'is unreachable, and may still accept the old keys. It follows by itself if it returns while the cluster CA is pending. Otherwise, or to finish without it, remove it ("operator members remove"), empty its data directory and join it again',
  'old-keys':
    'has not proved that it has the new root key. If that lasts, add its slot again, or unseal it with new shares',
  'old-certificate': 'has the new keys, and waits for a certificate of the new CA',
};

export const compromiseCommands: CommandTable = {
  'operator end-compromise': {
    about: "replace the cluster's own keys after a leak, and list what you must still replace",
    flags: {
      ...holderFlag,
      '--slot <name>': 'with --holder: the slot of the new shares, if several have shares',
      '--keep-former <duration>': flag.duration('time for clients to get the new CA (none)'),
      '--wait <duration>': flag.duration('how long to wait for the cluster to finish (1m)'),
      '--again': 'replace all keys again, instead of continuing',
      '--yes': "confirm; this can't be undone",
    },
    run: endCompromise,
  },
  'operator compromise': { about: 'follow what is left to do after "operator end-compromise"' },
  'operator compromise status': {
    about: 'show which keys are replaced, and what you must still replace',
    run: async (cli) =>
      report(
        cli,
        await cli.call('seal.getCompromise', {}, {}),
        await cli.call('compromise.list', {}, {}),
      ),
  },
  'operator compromise dismiss': {
    about: 'take items off the list without replacing them',
    args: { '<path>': "an item's path, or its beginning followed by *" },
    flags: { '--undo': 'withdraw the dismissal of this path' },
    operation: 'compromise.dismiss',
    request: ({ options }, path) => ({ path, undo: options.flag('undo') }),
    print: (cli, response, path) =>
      cli.printDone(
        `Items at ${path} are ${cli.options.flag('undo') ? 'no longer ' : ''}dismissed`,
        response,
      ),
  },
  'operator compromise revoke-tokens': {
    about: 'revoke all tokens from before, except your own and its ancestors',
    operation: 'compromise.revokeTokens',
    refusal: () =>
      'Cannot revoke the tokens without --yes: their children and leases end, too, and every program must log in again',
    print: (cli, response) => cli.printDone(`Tokens revoked: ${response.revoked}`, response),
  },
};

async function endCompromise(cli: Cli): Promise<number> {
  const { io, options } = cli;
  // A policy is recorded only up to the first change.
  if (options.flag('show-policy')) await cli.call('compromise.list', {}, {});
  let status = await cli.call('seal.getCompromise', {}, {});
  const isRecent = !status.finished || Date.now() - status.startedAtMs < SAME_COMPROMISE_MS;
  if (status.epoch > 0 && isRecent && !options.flag('again'))
    io.err(
      `Continuing from ${timeText(status.startedAtMs)}. If keys have leaked since then, use --again.\n`,
    );
  else status = await start(cli, status.epoch);
  // The nodes are about to get certificates of a CA that this command's file lacks.
  const target = resolveTarget(io, options);
  const ca = target.ca && `${caText(target.ca)}\n${status.caCertificates}`;
  await using client = await io.connect({ ...target, ca });
  const { signal } = io;
  const deadlineMs = performance.now() + (options.number('wait') ?? WAIT_MS);
  while (!status.finished && !status.waitsForClients && performance.now() < deadlineMs) {
    await pause(POLL_MS, undefined, { signal });
    status = await client.call('seal.getCompromise', {}, { signal, assumed: { finished: true } });
  }
  return report(cli, status, await client.call('compromise.list', {}, { signal, assumed: {} }));
}

async function start(cli: Cli, previous: number): Promise<Status> {
  const { io, options } = cli;
  if (!options.flag('yes'))
    throw usageError(
      "Cannot end a compromise without --yes: all batch tokens and key shares become invalid, unreachable slots are dropped, and clients need the cluster's new CA. With --holder, custodians get new shares",
    );
  const status = await cli.makeKeys('seal.endCompromise', {
    previous,
    slot: options.text('slot') ?? '',
    keepFormerMs: options.number('keep-former') ?? 0,
    ...(await holdersOf(cli)),
  });
  io.err(
    "The root key is replaced, and the cluster continues by itself. Clients that trust the cluster's CA, including this command line, need tls/ca.pem from a node's data directory again.\n",
  );
  explainBoxes(cli, status.boxes);
  return status;
}

function report(cli: Cli, status: Status, list: List): number {
  cli.print({
    document: { ...status, list },
    table: () =>
      list.startedAtMs === 0
        ? 'No compromise has been ended in this cluster\n'
        : [...(status.epoch === 0 ? [] : progressOf(status)), ...itemsOf(list)].join('\n'),
  });
  return status.epoch > 0 && !status.finished ? exitStatus.failedCheck : exitStatus.ok;
}

function progressOf({
  keys,
  awaited,
  dropped,
  finished,
  waitsForClients,
}: Status): readonly string[] {
  const lacking = awaited.filter(({ state }) => state !== 'old-certificate');
  const regions = [...new Set(lacking.map(({ region }) => region))].sort();
  const sentences = [
    finished
      ? 'Finished: every node has the new keys.'
      : 'Not finished. The cluster continues; "strongroom operator compromise status" shows its progress.',
    ...(regions.length > 0
      ? [`Regions that have not confirmed the new keys: ${regions.join(', ')}`]
      : []),
    ...awaited.map(
      ({ name, region, state }) => `Node ${name} in ${region} ${NODE_ADVICE[state] ?? state}.`,
    ),
    ...(waitsForClients
      ? ['When all clients have the new CA, run "strongroom operator rotate ca --finish".']
      : []),
    ...dropped.map((name) => `Slot "${name}" was dropped: add it again with "operator slot add".`),
  ];
  const rows = keys.map(({ name, state, note }) => [name, state, note]);
  return [renderTable(['Key', 'State', 'Note'], rows), `${sentences.join('\n')}\n`];
}

function itemsOf({ items, open, checkedAtMs }: List): readonly string[] {
  if (checkedAtMs === 0)
    return [
      'The list of what you must replace is not ready: run "strongroom operator compromise status" later.\n',
    ];
  if (open === 0)
    return [`Everything else was replaced or dismissed by ${timeText(checkedAtMs)}.\n`];
  const rows = items.map(({ kind, path, what }) => [kind, path, what]);
  const advice = new Map(items.map((item) => [item.kind, item.advice]));
  return [
    renderSection('Still to replace', renderTable(['Kind', 'Path', 'What'], rows)),
    renderTable(['Kind', 'What to do'], [...advice]),
    `Open at ${timeText(checkedAtMs)}: ${open}, of which ${items.length} are shown. To dismiss one: strongroom operator compromise dismiss PATH\n`,
  ];
}
