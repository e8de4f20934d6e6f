// V8 holds the source of every module in memory, and the codecs of the API's messages have 5 MB, of which a process uses a
// few. This plug-in of esbuild stores them deflated, and compiles each at its first use. They stay inside the module, so
// that a running node never reads the files of a newer release.
import { readFileSync } from 'node:fs';
import { compileFunction } from 'node:vm';
import { deflateRawSync } from 'node:zlib';

/** How many messages are deflated together. */
const GROUP = 32;
/** `generate-wire.mjs` defines each message as `late(scope, "Name", function () {...}),`. */
const MESSAGE =
  /(?<=[, ])([\w$]+\([\w$]+,"[A-Z]\w*",)(function\(\)\{.*?\})(?=\),(?:[\w$]+\([\w$]+,"[A-Z]\w*",function\(\)|[\w$]+\}\)\(\),[\w$]+\}\)\(\);export))/gs;

export const packedCodecs = {
  name: 'packed-codecs',
  setup({ onLoad }) {
    onLoad({ filter: /wire.generated.api\.js$/ }, ({ path }) => ({
      contents: pack(readFileSync(path, 'utf8')),
    }));
  },
};

function pack(code) {
  // The constants at the top are all that a message uses from outside.
  const [, protobuf, constants] = /^import (\S+) from"[^"]+";(.*?)export const /s.exec(code) ?? [];
  const groups = [];
  const rest = code.replace(MESSAGE, (_, start, make) => {
    // It throws if the text is not one whole function.
    compileFunction(`return ${make}`);
    if ((groups.at(-1)?.length ?? GROUP) === GROUP) groups.push([]);
    return `${start}()=>$unpack(${groups.length - 1},${groups.at(-1).push(make) - 1})`;
  });
  if (constants === undefined || groups.length === 0)
    throw new Error('Cannot find the messages in the generated code');
  const packed = groups.map((group) => deflateRawSync(JSON.stringify(group)).toString('base64'));
  return `import { compileFunction as $compile } from 'node:vm';
    import { inflateRawSync as $inflate } from 'node:zlib';
    const $packed = ${JSON.stringify(packed)};
    function $unpack(group, at) {
      const make = JSON.parse($inflate(Buffer.from($packed[group], 'base64')))[at];
      return $compile(${JSON.stringify(`${constants}return `)} + make, ['${protobuf}'])(${protobuf})();
    }
    ${rest}`;
}
