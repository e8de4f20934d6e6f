import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import protobuf from 'protobufjs';
import { anyMethods, api } from '../../src/lib/wire/index.ts';
import type { Schema } from './client-codecs.ts';

/** The messages and methods of the public API, as `unpackSchema` reads them. */
export function packSchema(root: string): string {
  const protocol = new protobuf.Root();
  protocol.resolvePath = (_, file) => join(root, 'proto', file);
  const files = readdirSync(join(root, 'proto/strongroom/v1')).filter((file) =>
    file.endsWith('.proto'),
  );
  protocol.loadSync(files.sort().map((file) => `strongroom/v1/${file}`));
  const names = new Map<unknown, string>(
    Object.entries(api.v1).map(([name, type]) => [type, name]),
  );
  const schema: Schema = {
    messages: Object.fromEntries(
      [...names.values()].map((name) => [
        name,
        protocol.lookupType(`.strongroom.v1.${name}`).toJSON(),
      ]),
    ),
    methods: [...anyMethods.values()].map(
      ({ operation, path, kind, repeat, request, response }) => ({
        operation,
        path,
        kind,
        repeat,
        request: names.get(request) ?? '',
        response: names.get(response) ?? '',
      }),
    ),
  };
  return brotliCompressSync(JSON.stringify(schema)).toString('base64');
}
