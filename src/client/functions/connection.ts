import { CaFile, consistencyIn, errorMessage, StrongroomError } from '../../lib/index.ts';
import type { SessionOptions } from './vault-session.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Where the vault is, from the variables that our commands and those of Vault read. @throws StrongroomError */
export function connectionIn(
  environment: Environment,
): Pick<SessionOptions, 'addresses' | 'ca' | 'namespace' | 'consumer' | 'consistency'> {
  const of = (...names: readonly string[]) =>
    names.map((name) => environment[name]?.trim() ?? '').find((value) => value !== '');
  const address = of('STRONGROOM_ADDR', 'VAULT_ADDR') ?? '';
  const file = of('STRONGROOM_CACERT', 'VAULT_CACERT');
  return {
    addresses: addressesIn(address),
    ca: of('VAULT_CACERT_BYTES') ?? (file === undefined ? undefined : caIn(file)),
    namespace: of('STRONGROOM_NAMESPACE', 'VAULT_NAMESPACE'),
    consistency: consistencyIn(environment),
    consumer: of('STRONGROOM_CONSUMER'),
  };
}

/** @param text addresses with commas between them; without a scheme, they use TLS. */
export function addressesIn(text: string): readonly string[] {
  return text
    .split(',')
    .map((address) => address.trim())
    .filter((address) => address !== '')
    .map((address) => (/^\w+:\/\//.test(address) ? address : `https://${address}`));
}

function caIn(path: string): CaFile {
  try {
    return new CaFile(path);
  } catch (cause) {
    throw new StrongroomError(
      'cli.file-unreadable',
      `Cannot read the vault's CA certificate in ${path}: ${errorMessage(cause)}`,
      {
        cause,
      },
    );
  }
}
