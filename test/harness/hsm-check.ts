import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openToken, pinFromFile, type TokenAddress } from '../../src/hsm/index.ts';
import { tokenOptions } from './softhsm.ts';
import { Strongroom } from './strongroom-process.ts';

/** The fields of a node's configuration for a token, with a deadline that a busy machine meets. */
export function tokenFieldsOf(
  { label, module, environment, libraryParameters }: TokenAddress,
  pinFile: string,
) {
  return {
    name: 'hsm',
    module,
    token: label,
    pinFile,
    environment,
    libraryParameters,
    timeouts: { callMs: 30_000 },
  };
}

/** Starts `operator check-hsm` for one seal slot. */
export function startCheck(folder: string, slot: object, ...flags: readonly string[]): Strongroom {
  const file = join(folder, 'checked.json');
  const listen = { listen: '127.0.0.1:0' };
  const seal = { slots: [{ ...slot, kind: 'pkcs11' }] };
  writeFileSync(
    file,
    JSON.stringify({ name: 'a', dataDir: join(folder, 'unused'), api: listen, peer: listen, seal }),
  );
  return Strongroom.start('operator', 'check-hsm', '-c', file, '--format', 'json', ...flags);
}

/** The details of the checks with this result, by check. */
export function checksThat(wanted: string, out: string): Record<string, string> {
  const { hsms } = JSON.parse(out) as {
    hsms: { findings: { check: string; result: string; detail: string }[] }[];
  };
  const findings = hsms.flatMap((hsm) => hsm.findings).filter(({ result }) => result === wanted);
  return Object.fromEntries(findings.map(({ check, detail }) => [check, detail]));
}

export async function labelsIn(address: TokenAddress, pinFile: string): Promise<readonly string[]> {
  await using token = await openToken(address, pinFromFile(pinFile), tokenOptions());
  return (await token.inventory()).objects.map(({ label }) => label).sort();
}
