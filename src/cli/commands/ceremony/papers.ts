import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fromHex, StrongroomError, SystemRandom, utf8Bytes, utf8Text } from '../../../lib/index.ts';
import {
  cardText,
  checklistOf,
  checkTranscript,
  grouped,
  identityText,
  kindNames,
  makeIdentity,
  pageOf,
  parseIdentity,
  receiptsOf,
  type SealedBox,
  shippedScript,
  spoken,
  unlockIdentity,
} from '../../../seal/ceremony/index.ts';
import type { Cli } from '../../cli.ts';
import { usageError } from '../../errors/usage.ts';
import { readSecretText, readTextFile } from '../../input/secret-text.ts';
import { destinationOf } from '../../output/destination.ts';
import { renderKeyValues } from '../../output/table.ts';
import { newDestination, writeNewSecret, writeTo } from '../../output/write-file.ts';
import { scriptFrom, transcriptIn } from './input-files.ts';

export async function identity(cli: Cli, name: string): Promise<void> {
  const { io, options } = cli;
  const out = options.text('out') ?? '';
  newDestination(out);
  const from = options.text('passphrase-from');
  const passphrase = await readSecretText(io, from, 'passphrase');
  if (from === undefined) {
    const again = await readSecretText(io, undefined, 'passphrase, once more');
    if (again !== passphrase) throw usageError('The passphrases do not match: start again');
  }
  const created = await makeIdentity(name, passphrase, new SystemRandom(), io.nowMs());
  await writeNewSecret(io, out, identityText(created));
  const aloud = spoken(created.key);
  cli.print({
    document: { name: created.name, key: created.key, box: created.box, aloud, file: out },
    table: () => renderKeyValues({ written_to: out, key: grouped(created.key), aloud }),
  });
}

export async function card(cli: Cli, file: string): Promise<void> {
  const known = parseIdentity(readTextFile(file), file);
  cli.io.out(cardText(known));
  cli.io.err(
    `${known.name}, aloud: ${spoken(known.key)}\nReceives shares as: ${spoken(known.box)}\n`,
  );
}

export async function script(cli: Cli, kind: string | undefined): Promise<void> {
  if (cli.options.flag('dual-control') && kind !== 'found-cluster')
    throw usageError(
      '--dual-control is only for found-cluster: later ceremonies ask for consent by themselves',
    );
  const clusterFile = cli.options.text('cluster-file');
  if (clusterFile !== undefined && kind !== 'found-cluster')
    throw usageError('--cluster-file is only for found-cluster');
  if (kind === undefined) {
    cli.print({ document: [...kindNames], table: () => `${kindNames.join('\n')}\n` });
    return;
  }
  const shipped = shippedScript(kind);
  if (shipped === undefined)
    throw usageError(`Unknown script "${kind}": choose one of ${kindNames.join(', ')}`);
  const slot = cli.options.text('slot');
  const applying = clusterFile === undefined ? '' : await stepFor(clusterFile);
  const text = (slot === undefined ? shipped : withSlot(shipped, slot)) + applying;
  if (!cli.options.flag('dual-control')) {
    cli.io.out(text);
    return;
  }
  cli.io.out(
    text.replace(
      /^roles:/m,
      "dualControl: true # Changes of keys and members need the custodians' consent.\nroles:",
    ),
  );
}

async function stepFor(clusterFile: string): Promise<string> {
  const { readClusterFile } = await import('../../founding/founding.ts');
  return `
  - id: cluster-file
    do: apply-cluster-file
    file: ${JSON.stringify(clusterFile)}
    sha256: "${readClusterFile(clusterFile).sha256}"
    by: witness
    say: The settings of the cluster file are applied, and its members are admitted.
    expect: An administrator has logged in, and every member has joined or is invited.
`;
}

function withSlot(text: string, slot: string): string {
  const slots = /(?<=^ +(?:slot|to): )\S+/gm;
  if (new Set(text.match(slots)).size !== 1)
    throw usageError('--slot is only for scripts that are about one slot: edit this one instead');
  return text.replace(slots, () => JSON.stringify(slot));
}

export async function page(cli: Cli, file: string): Promise<void> {
  const records = transcriptIn(file);
  await writePage(cli, pageOf(records, checkTranscript(records)));
}

export async function checklist(cli: Cli, which: string): Promise<void> {
  const { text, source } = scriptFrom(which);
  await writePage(cli, checklistOf(text, source));
}

export async function receipts(cli: Cli, path: string): Promise<void> {
  await writePage(cli, receiptsOf(transcriptIn(path)));
}

async function writePage(cli: Cli, html: string): Promise<void> {
  const out = cli.options.text('out') ?? '';
  await writeTo(cli.io, destinationOf(out), [utf8Bytes(html)]);
  if (out !== '-') cli.printDone(`Written to ${out}`, { file: out });
}

export async function open(cli: Cli, folder: string): Promise<void> {
  const { io, options } = cli;
  const out = options.text('out');
  if (out !== undefined) newDestination(out);
  const file = options.text('identity') ?? '';
  const locked = parseIdentity(readTextFile(file), file);
  const box = boxesIn(folder).find(({ name }) => name === locked.name);
  if (box === undefined) throw usageError(`There is nothing for ${locked.name} in ${folder}`);
  const passphrase = await readSecretText(io, options.text('passphrase-from'), 'passphrase');
  using own = await unlockIdentity(locked, passphrase);
  using secret = own.open(fromHex(box.sealed));
  const text = `${utf8Text(secret.reveal())}\n`;
  if (out === undefined) io.out(text);
  else await writeNewSecret(io, out, text);
  io.err(`This is ${box.what}\n`);
}

function boxesIn(path: string): readonly SealedBox[] {
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  const file = isFolder ? join(path, 'boxes.json') : path;
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as readonly SealedBox[];
  } catch (cause) {
    throw new StrongroomError(
      'cli.file-unreadable',
      `Cannot read ${file}: it is not a ceremony's boxes.json`,
      { cause },
    );
  }
}
