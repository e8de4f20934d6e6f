// A plug-in of esbuild for `dist/everyday/`. It generates the codecs for reading a secret during the build, so that
// they are in the cache of compiled code. Generating them at each start would add a tenth to the time of `kv get`.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import protobuf from 'protobufjs';
import staticTarget from 'protobufjs-cli/targets/static.js';

const FILES = ['strongroom/v1/kv.proto', 'strongroom/v1/pipeline.proto'];
const MESSAGES = ['KvGetRequest', 'KvGetResponse', 'PipelineFrame', 'PipelineAnswerFrame'];

export function readyCodecs(project) {
  const setup = ({ onResolve, onLoad }) => {
    onLoad({ filter: /generated.api\.js$/ }, async ({ path }) => ({
      contents: `${readFileSync(path, 'utf8')}
        import $protobuf from 'protobufjs/minimal.js';
        ${await sourceOfCodecs(project)}
        const lazy = strongroom.v1;
        strongroom.v1 = new Proxy($root.strongroom.v1, { get: (ready, name) => ready[name] ?? lazy[name] });`,
    }));
    // The generator is loaded only when a command needs another codec.
    onResolve({ filter: /^protobufjs\/light\.js$/ }, ({ path, importer }) =>
      importer.endsWith('lazy-codecs.ts') ? { path, namespace: 'generator' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'generator' }, ({ path }) => ({
      contents: `export default new Proxy({}, { get: (_, name) => require('${path}')[name] });`,
      resolveDir: project,
    }));
  };
  return { name: 'ready-codecs', setup };
}

/** Returns code that defines `MESSAGES`, and the messages inside them, below `$root`. */
async function sourceOfCodecs(project) {
  const root = new protobuf.Root();
  root.resolvePath = (_, file) => join(project, 'proto', file);
  const api = root.loadSync(FILES).resolveAll().lookup('strongroom.v1');
  const kept = new Set(MESSAGES.map((name) => api.lookupType(name)));
  for (const { fieldsArray } of kept)
    for (const { resolvedType } of fieldsArray) if (resolvedType !== null) kept.add(resolvedType);
  for (const one of api.nestedArray) if (!kept.has(one)) api.remove(one);
  for (const one of root.nestedArray) if (one !== api.parent) root.remove(one);
  const code = await promisify(staticTarget)(root, { encode: true, decode: true, convert: true });
  // Nothing calls these, and they are a third of the code.
  return code.replace(/^( +)[\w.]+\.(?:fromObject|toJSON) = function.*?\n\1\};$/gms, '');
}
