import { constants } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import type { Zippable, ZippableFile } from 'fflate';
import { childProgram, listProgramFolder, readProgramFile, utf8Bytes } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { destinationOf } from '../output/destination.ts';
import { writeTo } from '../output/write-file.ts';

export const lambdaLayerCommands: CommandTable = {
  'lambda-layer': {
    about: 'build the AWS Lambda extension that delivers secrets to functions',
    args: { '[file]': 'the ZIP file of the layer; default: strongroom-lambda.zip' },
    flags: {
      '--node <file>': 'include this Linux binary of Node, for functions in other runtimes',
    },
    run: writeLayer,
  },
};

/** The script that starts the extension. Lambda runs every file in the folder `extensions`. */
const LAUNCHER = 'extensions/strongroom';
const FOLDER = 'strongroom';

/** The launcher clears `NODE_OPTIONS`, because they are meant for the function and may load much more code. */
const SCRIPT = `#!/bin/sh
unset NODE_OPTIONS
folder="\${0%/*}/../${FOLDER}"
node="$folder/node"
[ -x "$node" ] || node=$(command -v node) || {
  echo "strongroom: this runtime has no Node. Build the layer with: strongroom lambda-layer --node FILE" >&2
  exit 1
}
exec "$node" "$folder/main.js" "\${0##*/}"
`;

async function writeLayer(cli: Cli, file = 'strongroom-lambda.zip'): Promise<void> {
  const program = childProgram('functions/extension/main');
  if (!program.endsWith('.js'))
    throw usageError('Cannot create a layer from the sources: build them first');
  const folder = new URL('.', pathToFileURL(program));
  const modules = listProgramFolder(folder)
    .filter((name) => name.endsWith('.js'))
    .sort();
  const files: Zippable = {
    [LAUNCHER]: zipped(utf8Bytes(SCRIPT), 0o755),
    [`${FOLDER}/package.json`]: zipped(utf8Bytes('{"type":"module"}\n'), 0o644),
  };
  for (const name of modules)
    files[`${FOLDER}/${name}`] = zipped(readProgramFile(new URL(name, folder)), 0o644);
  const node = cli.options.text('node');
  if (node !== undefined) files[`${FOLDER}/node`] = zipped(await readFile(node), 0o755);
  const { zipSync } = await import('fflate');
  const bytes = await writeTo(cli.io, destinationOf(file), [zipSync(files)]);
  cli.printDone(`Wrote ${file} (${Math.ceil(bytes / 1000)} kB).`, { file, bytes });
}

/** A regular file of Unix with its mode. Its date is ZIP's earliest, so that the same files always make the same archive. */
function zipped(content: Uint8Array, mode: number): ZippableFile {
  const UNIX = 3;
  return [
    content,
    { os: UNIX, attrs: (constants.S_IFREG | mode) << 16, mtime: new Date(1980, 0, 1, 12) },
  ];
}
