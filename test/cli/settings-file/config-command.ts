import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Payload } from '../../../src/lib/index.ts';
import { anyMethods, decodeMessage, encodeMessage } from '../../../src/lib/wire/index.ts';
import type { VaultFixture } from '../../harness/vault.ts';
import { run } from '../fake-io.ts';

interface Options {
  readonly env?: Readonly<Record<string, string>>;
  readonly as?: { readonly token?: string; readonly namespace?: string };
  /** Other files in the same folder. */
  readonly files?: Readonly<Record<string, string>>;
  /** Runs before each request. */
  before?(operation: string, payload: Payload): unknown;
}

/** Runs `strongroom config` against a vault in this process. Messages are encoded as on the wire. */
export async function config(
  v: VaultFixture,
  line: string,
  text?: string | Buffer,
  options: Options = {},
) {
  const answers = [...anyMethods].map(([name, { request, response }]) => [
    name,
    async (payload: Payload) => {
      await options.before?.(name, payload);
      const sent = decodeMessage(request, encodeMessage(request, payload));
      const answer = await v.call<string>(name, sent, options.as);
      return decodeMessage(response, encodeMessage(response, answer));
    },
  ]);
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-config-'));
  try {
    for (const [name, content] of Object.entries({ 'vault.yaml': text ?? '', ...options.files }))
      writeFileSync(join(folder, name), content);
    const file = text === undefined ? [] : [join(folder, 'vault.yaml')];
    const env = { STRONGROOM_NAMESPACE: options.as?.namespace ?? '', ...options.env };
    const args = ['config', ...line.split(' '), ...file];
    const { status, out, err } = await run(args, Object.fromEntries(answers), { env });
    return { status, out, err };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
