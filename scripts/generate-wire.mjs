// Generates src/lib/wire/generated from proto/: the schemas from which `lazyCodecs` makes codecs, their types, and
// the table of all methods. There is one module for the public API, one for the protocol between nodes, one for
// external plug-ins, and one for the gRPC standards.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompressSync } from 'node:zlib';
import protobuf from 'protobufjs';
import { writeMethodTable } from './method-table.mjs';

const out = 'src/lib/wire/generated';
const descriptors = 'proto/descriptors.binpb';
/** These are packed apart, so that a command which reads a secret unpacks no others. */
const USUAL_MESSAGES = /^(?:Behalf|Consistency|Error|Kv|Pipeline)/;
const protosIn = (folder) =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.proto'))
    .sort()
    .map((name) => join(folder, name));

const bundles = {
  api: protosIn('proto/strongroom/v1'),
  internal: protosIn('proto/strongroom/internal/v1'),
  hosted: protosIn('proto/hosted/v1'),
  standard: [
    ...protosIn('proto/google/rpc'),
    ...protosIn('proto/grpc/health/v1'),
    ...protosIn('proto/grpc/reflection/v1'),
  ],
};

const fingerprint = createHash('sha256');
for (const file of Object.values(bundles).flat())
  fingerprint.update(file).update(readFileSync(file));
fingerprint.update(readFileSync(descriptors)).update(readFileSync('proto/repeats.json'));
fingerprint.update(readFileSync(new URL(import.meta.url)));
fingerprint.update(readFileSync(new URL('method-table.mjs', import.meta.url)));
const stamp = fingerprint.digest('hex');
const stampFile = join(out, 'stamp');
mkdirSync(out, { recursive: true });
try {
  if (readFileSync(stampFile, 'utf8') === stamp) process.exit(0);
} catch {
  // Never generated.
}

const run = (name, ...args) => promisify(execFile)(join('node_modules', '.bin', name), args);
await Promise.all(Object.entries(bundles).map(([name, files]) => generate(name, files)));
copyFileSync(descriptors, join(out, 'descriptors.binpb'));
writeMethodTable(out);
writeFileSync(stampFile, stamp);

async function generate(name, files) {
  const js = join(out, `${name}.js`);
  // That would take a minute for the public API, so `writeMethodTable` generates its types.
  if (name !== 'api') await declareTypes(js, join(out, `${name}.d.ts`), files);
  const root = new protobuf.Root();
  root.resolvePath = (_, file) => join('proto', file);
  root.loadSync(files.map((file) => relative('proto', file))).resolveAll();
  const exports = root.nestedArray.map((one) => `export const ${one.name} = ${sourceOf(one)};\n`);
  writeFileSync(js, `import { lazyCodecs } from '../lazy-codecs.ts';\n${exports.join('')}`);
}

/** pbts reads the comments of a static module, which is needed for nothing else. */
async function declareTypes(js, types, files) {
  const skipped = ['create', 'verify', 'delimited', 'service', 'typeurl'].map(
    (one) => `--no-${one}`,
  );
  const options = ['-t', 'static-module', '-w', 'es6', '--force-number', ...skipped];
  await run('pbjs', ...options, '-p', 'proto', '-o', js, ...files);
  await run('pbts', '-o', types, js);
  // It runs a helper process, and reports success even if that was killed.
  if (!readFileSync(types, 'utf8').includes('namespace '))
    throw new Error(`Cannot generate ${types}: it came out empty; try again`);
}

function sourceOf({ nestedArray }) {
  const messages = new Set(nestedArray.filter((one) => one instanceof protobuf.Type));
  if (messages.size === 0)
    return `{ ${nestedArray.map((one) => `${one.name}: ${sourceOf(one)}`).join(', ')} }`;
  const lines = new Map();
  for (const message of messages) {
    const json = message.toJSON();
    // A package gets its own copy of the messages that it imports.
    for (const { name, resolvedType } of message.fieldsArray) {
      if (!(resolvedType instanceof protobuf.Type)) continue;
      messages.add(resolvedType);
      json.fields[name].type = resolvedType.name;
    }
    if (lines.has(message.name)) throw new Error(`Two messages are called ${message.name}`);
    lines.set(message.name, `${message.name} ${JSON.stringify(json)}\n`);
  }
  const groups = ['\n', '\n'];
  for (const [name, line] of lines) groups[USUAL_MESSAGES.test(name) ? 0 : 1] += line;
  const packed = groups.map((text) => brotliCompressSync(text).toString('base64'));
  return `/* @__PURE__ */ lazyCodecs(${JSON.stringify(packed)})`;
}
