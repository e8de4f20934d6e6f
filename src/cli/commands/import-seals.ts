import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { readFileBytes, readLines, readSecretText } from '../input/secret-text.ts';
import type { SealFacts, SealSource } from '../migration/index.ts';
import { safeForTerminal } from '../output/table.ts';

/** Opens the seals of a snapshot with shares that people type or pipe in, or with the key that `--seal` describes. */
export function sealSource(cli: Cli): SealSource {
  const from = cli.options.text('shares');
  let lines: Promise<readonly string[]> | undefined;
  const listed = async (namespace: string) => {
    lines ??= readSecretText(cli.io, from, 'unseal shares', '--shares').then((text) =>
      text.split(/\s*\n\s*/),
    );
    // The share of a namespace follows its path.
    return (await lines).flatMap((line) => {
      const [share = '', path = ''] = line.split(/\s+/).reverse();
      return path.replace(/\/$/, '') === namespace ? [share] : [];
    });
  };
  return async (facts) => {
    const { namespace, type, threshold } = facts;
    if (type !== 'shamir') return namespace === '' ? await autoSeal(cli, type) : undefined;
    if (namespace !== '' && from === undefined && !cli.io.isTerminal) return undefined;
    const isTyped = from === undefined || (from === '-' && cli.io.isTerminal);
    const texts = (isTyped ? await typed(cli, facts) : undefined) ?? (await listed(namespace));
    if (texts.length === 0 && namespace !== '') return undefined;
    const { shamirSeal, shareOf } = await import('../migration/index.ts');
    const shares = new Map<string, Uint8Array>();
    for (const [at, text] of texts.entries()) {
      const share = shareOf(text);
      if (share === undefined)
        throw usageError(`Share ${at + 1} is not an unseal share in base64 or hex`);
      // The last byte tells shares apart.
      shares.set(`${share.at(-1)}`, share);
    }
    if (shares.size < threshold)
      throw usageError(
        `Too few shares: ${namespace === '' ? 'the snapshot' : `the namespace ${namespace}`} needs ${threshold} different ones, and got ${shares.size}`,
      );
    return await shamirSeal([...shares.values()]);
  };
}

const SEAL_TYPES: readonly string[] = ['awskms', 'gcpckms', 'azurekeyvault', 'pkcs11', 'static'];

async function autoSeal({ io, options }: Cli, type: string) {
  const [file, named] = [options.text('seal'), safeForTerminal(type)];
  if (!SEAL_TYPES.includes(type))
    throw usageError(
      `Cannot open a snapshot with the seal "${named}": migrate the old vault, or a copy of it, to unseal shares, and take a new snapshot`,
    );
  if (file === undefined)
    throw usageError(
      `The snapshot has the seal "${named}", which recovery shares cannot open: describe its key in a file, and add --seal FILE`,
    );
  const { keySeal, staticSeal } = await import('../migration/index.ts');
  const { parseForeignSeal } = await import('../../server/config/index.ts');
  const config = parseForeignSeal(readLines(file), file);
  if (config.kind !== type)
    throw usageError(
      `The snapshot has the seal "${named}", and ${file} describes "${config.kind}"`,
    );
  if (config.kind === 'static') return staticSeal(readFileBytes(config.keyFile));
  // The server's code is loaded on demand, because it is large.
  const { openForeignKey } = await import('../../server/index.ts');
  const key = await openForeignKey(config, io.env, (question) => io.askHidden(question));
  return keySeal(type, key);
}

/** Asks for shares at the terminal. @returns undefined without a terminal. */
async function typed({ io }: Cli, { namespace, threshold }: SealFacts) {
  const texts: string[] = [];
  const of = namespace === '' ? '' : ` for the namespace ${namespace} (none leaves it out)`;
  while (texts.length < threshold) {
    const text = await io.askHidden(`Unseal share ${texts.length + 1} of ${threshold}${of}: `);
    if (text === undefined) return undefined;
    if (text.trim() === '') break;
    texts.push(text.trim());
  }
  return texts;
}
