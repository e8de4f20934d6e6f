import { splitAddress } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';

/** A mount, and the CA of a role in it. "" names the default CA, and the default listener. */
export type Issuer = Readonly<Record<'mount' | 'ca', string>>;

/** Chooses a listener that accepts the role's certificates. If no port is known, any listener of the mount may. */
export async function chooseListener(
  cli: Cli,
  { mount, ca }: Issuer,
  ports: readonly Readonly<Record<'address' | 'listener', string>>[],
  typed: string | undefined,
): Promise<string> {
  const meant = ports.filter(
    ({ address }) => splitAddress(address).port === splitAddress(typed ?? '').port,
  );
  let names: readonly string[] = (meant.length > 0 ? meant : ports).map(({ listener }) => listener);
  if (names.length === 0)
    names = ca === '' ? [''] : (await cli.call('kmip.listListeners', { mount })).keys;
  if (ca === '' && names.includes('')) return '';
  for (const name of new Set(names.filter((one) => one !== ''))) {
    const found = await cli.call('kmip.getListener', { mount, name });
    if (ca === '' ? found.alsoUseLegacyCa : [found.ca, ...found.additionalClientCas].includes(ca))
      return name;
  }
  throw usageError(
    `Cannot connect the client: the port does not accept ${ca === '' ? 'the default CA' : `the CA ${ca}`}; open a port with a listener that does, or set another "ca" in the role`,
  );
}
