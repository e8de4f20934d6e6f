import { readFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { childProgram, listProgramFolder, readProgramFile, utf8Bytes } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { destinationOf } from '../output/destination.ts';
import { writeTo } from '../output/write-file.ts';
import type { ZippedFile } from '../output/zip.ts';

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
  const files: ZippedFile[] = [
    { name: LAUNCHER, content: utf8Bytes(SCRIPT), isExecutable: true },
    { name: `${FOLDER}/package.json`, content: utf8Bytes('{"type":"module"}\n') },
  ];
  for (const name of modules)
    files.push({ name: `${FOLDER}/${name}`, content: readProgramFile(new URL(name, folder)) });
  const node = cli.options.text('node');
  if (node !== undefined)
    files.push({ name: `${FOLDER}/node`, content: await readFile(node), isExecutable: true });
  const { zipOf } = await import('../output/zip.ts');
  const bytes = await writeTo(cli.io, destinationOf(file), [await zipOf(files)]);
  cli.printDone(`Wrote ${file} (${Math.ceil(bytes / 1000)} kB).`, { file, bytes });
}
